/** Checks the links in the built site. */
import { posix } from 'node:path';

/** Maps the path of each file in the site to its HTML, or to undefined if it is not a page. */
export type SiteFiles = ReadonlyMap<string, string | undefined>;

/** Lists broken links, broken anchors and resources loaded from other origins, as `<page>: <address>`. */
export function findBrokenSiteLinks(files: SiteFiles): string[] {
  const anchors = new Map([...files].map(([path, html]) => [path, anchorsIn(html ?? '')]));
  return [...files].flatMap(([path, html]) =>
    addressesIn(html ?? '')
      .filter(({ attribute, address }) => !isValidAddress({ path, attribute, address }, anchors))
      .map(({ address }) => `${path}: ${address}`),
  );
}

interface Address {
  attribute: string;
  address: string;
}

/** Finds the `href`, `src` and `action` attributes of all elements. */
function addressesIn(html: string): Address[] {
  return [...html.matchAll(/<(\w+)[^>]*? (href|src|action)="([^"]*)"/g)].map(
    ([, element = '', attribute = '', address = '']) => ({
      // The browser loads every address with the page, except the targets of links and forms.
      attribute: element === 'a' ? 'href' : attribute === 'action' ? 'action' : 'src',
      address: address.replaceAll('&amp;', '&'),
    }),
  );
}

function isValidAddress(
  { path, attribute, address }: Address & { path: string },
  anchors: ReadonlyMap<string, ReadonlySet<string>>,
): boolean {
  if (address.startsWith('data:')) return true;
  if (/^([a-z]+:|\/)/.test(address)) return attribute === 'href' && /^(https?|mailto):/.test(address);
  const [whole = '', anchor] = decodeURI(address).split('#');
  const [target = ''] = whole.split('?');
  const found = anchors.get(target === '' ? path : posix.join(posix.dirname(path), target));
  return found !== undefined && (anchor === undefined || found.has(anchor));
}

const anchorsIn = (html: string): Set<string> =>
  new Set([...html.matchAll(/ id="([^"]*)"/g)].map(([, id = '']) => id));
