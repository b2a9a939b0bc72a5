/** Text and links that come from an object. React escapes the text. */
import { useState, type ReactNode } from 'react';
import { Link } from 'wouter';
import { consolePath } from '../../../../api/core/console-path.js';
import { cutText } from '../../../../api/core/text.js';
import type { ViewLink } from '../../../../api/core/view/model.js';
import { useText } from '../i18n/language.js';
import { useSession } from '../state/session.js';
import { Time } from './time.js';

const EXCERPT_CHARACTERS = 400;
/** One in quotes or after an equals sign may be a value, which must stay as it is. */
const TIMESTAMP = /(?<=^|[\s(])(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d))(?![\w"])/;

const withLocalTimes = (text: string): ReactNode[] =>
  text.split(TIMESTAMP).map((part, index) => (index % 2 === 0 ? part : <Time key={index} at={part} />));

/** A long text starts as an excerpt, so that it does not push the rest of the page away. */
export function LongText({ text }: { text: string }): ReactNode {
  const t = useText();
  const [isWhole, setWhole] = useState(false);
  const excerpt = cutText(text, EXCERPT_CHARACTERS, '…');
  return (
    <span className="long-text">
      {withLocalTimes(isWhole ? text : excerpt)}{' '}
      {excerpt !== text && (
        <button type="button" className="link" onClick={() => setWhole(!isWhole)}>
          {isWhole ? t.showLess : t.showAll}
        </button>
      )}
    </span>
  );
}

/** Any other scheme, such as `javascript:`, stays text (O10.11). */
export const ExternalLink = ({ url, children }: { url: string; children: ReactNode }): ReactNode =>
  /^https?:\/\//i.test(url) ? (
    <a href={url} target="_blank" rel="noreferrer">
      {children}
    </a>
  ) : (
    children
  );

/** @param props.from the object that has the link. Two groups have a kind DRPolicy, and its own group decides. */
export function ObjectLink({
  link,
  from,
}: {
  link: ViewLink;
  from: { group: string; namespace?: string | undefined };
}): ReactNode {
  const candidates = useSession().kinds.filter(({ kind }) => kind === link.kind);
  const kind = candidates.find(({ group }) => group === from.group) ?? candidates[0];
  if (kind === undefined) return link.name;
  const namespace = kind.isNamespaced ? from.namespace : undefined;
  return <Link href={consolePath({ ...kind, namespace, name: link.name })}>{link.name}</Link>;
}
