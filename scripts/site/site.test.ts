import { readFileSync } from 'node:fs';
import MiniSearch from 'minisearch';
import { describe, expect, it } from 'vitest';
import { findBrokenSiteLinks } from './check.js';
import { toSiteLink } from './markdown.js';
import { findSiteEntries, listMarkdownPages, readPageTitle } from './entries.js';
import type { SiteEntries } from './entries.js';
import { INDEX_PAGE, parseManualIndex, findUnlistedPages } from './manual-index.js';
import { readSearchOptions, buildSearchIndex, splitIntoSections } from './search-index.js';
import type { SearchSection } from './search-index.js';

const page = (main: string, head = ''): string =>
  `<html><head>${head}</head><main id="content">${main}</main></html>`;

describe('the index of the manual', () => {
  const text = readFileSync(INDEX_PAGE, 'utf8');

  it('lists every page, grouped by task', () => {
    expect(findUnlistedPages(text, listMarkdownPages('.', 'docs'))).toEqual([]);
    expect(parseManualIndex(text).map(({ title }) => title)).toEqual([
      'On call',
      'Get started',
      'DR plans',
      'Install and operate',
      'Security',
      'Terraform runs',
      'Placement',
      'Hub migration',
      'Operator kit',
      'Reference',
      'Development',
      'Contracts',
    ]);
  });

  it('reports a page that is not listed', () => {
    const at = (name: string): string => `docs/${name}`;
    const pages = ['a.md', 'b.md', 'adr/1.md'].map(at);
    expect(findUnlistedPages('# Index\n\n[a](a.md)\n[all](adr)\n', pages)).toEqual([at('b.md')]);
  });
});

describe('site entries', () => {
  const places = findSiteEntries('.');

  it('include pages, the files they link to, and the contents of linked folders', () => {
    expect(places.get('README.md')).toMatchObject({ kind: 'page', output: 'index.html' });
    expect(places.get('docs/start/cli.md')).toMatchObject({ kind: 'page', output: 'docs/start/cli.html' });
    expect(places.get('deploy/rbac/users.yaml')).toMatchObject({ output: 'deploy/rbac/users.yaml.html' });
    expect(places.get('examples/minimal')).toMatchObject({ output: 'examples/minimal/index.html' });
    expect(places.get('examples/minimal/plan.yaml')).toMatchObject({ kind: 'listing' });
    const text = JSON.stringify(places.get('docs/dev/adr'));
    expect(text).toContain('0001-child-workflow-per-stage.md');
    expect(readPageTitle('<!-- a -->\n\n# What `drover` [does](x.md)\n')).toBe('What drover does');
  });

  it('are linked with relative paths that keep their anchors', () => {
    const at = { source: 'docs/zh/README.md', output: 'docs/zh/index.html' };
    expect(toSiteLink(at, '../start/cli.md#output-and-exit-codes', places)).toBe(
      '../start/cli.html#output-and-exit-codes',
    );
    expect(toSiteLink(at, '../../README.md', places)).toBe('../../index.html');
    expect(toSiteLink(at, '#here', places)).toBe('#here');
    expect(toSiteLink(at, 'https://temporal.io', places)).toBe('https://temporal.io');
    expect(() => toSiteLink(at, '../gone.md', new Map() as SiteEntries)).toThrow(
      'docs/zh/README.md: ../gone.md',
    );
  });
});

describe('link check', () => {
  it('reports broken links, broken anchors and external resources', () => {
    const files = new Map([
      [
        'index.html',
        page('<a href="docs/a.html#there">a</a> <a href="https://temporal.io">t</a> <a href="?q=1">q</a>'),
      ],
      [
        'docs/a.html',
        page('<h2 id="there">x</h2><a href="#gone">b</a><a href="b.html">c</a><a href="../x.css">d</a>'),
      ],
      ['x.css', undefined],
      [
        'bad.html',
        page('<img src="https://elsewhere/p.png"><a href="/index.html">e</a><a href="javascript:f()">g</a>'),
      ],
    ]);
    expect(findBrokenSiteLinks(files)).toEqual([
      'docs/a.html: #gone',
      'docs/a.html: b.html',
      'bad.html: https://elsewhere/p.png',
      'bad.html: /index.html',
      'bad.html: javascript:f()',
    ]);
  });
});

describe('search', () => {
  const html = page(
    '<h1 id="runs">How runs <code>end</code></h1><p>A run is reverted &amp; gone.</p>' +
      '<h2 id="names">DROVER_MAX_WAITS</h2><table><tr><td>one</td><td>two</td></tr></table>' +
      '<h2 id="zh">撤销</h2><p>撤销按相反的顺序进行。</p>',
  );
  const sections = splitIntoSections('docs/a.html', html);

  it('splits a page at its headings', () => {
    expect(sections.map(({ id, heading, text }) => [id, heading, text])).toEqual([
      ['docs/a.html#runs', 'How runs end', 'A run is reverted & gone.'],
      ['docs/a.html#names', 'DROVER_MAX_WAITS', 'one two'],
      ['docs/a.html#zh', '撤销', '撤销按相反的顺序进行。'],
    ]);
    expect(sections.every(({ title }) => title === 'How runs end')).toBe(true);
  });

  it('finds words, prefixes, names with underscores, and Chinese', () => {
    const options = readSearchOptions('scripts/site/theme/search-options.js');
    const script = buildSearchIndex(sections, options);
    const index = MiniSearch.loadJSON<SearchSection>(
      script.slice(script.indexOf('{'), script.lastIndexOf('}') + 1),
      options,
    );
    const found = (query: string) => index.search(query).map(({ id }) => (id as string).split('#')[1]);
    expect(found('reverted gone')).toEqual(['runs']);
    expect(found('rever')).toEqual(['runs']);
    expect(found('drover_max_waits')).toEqual(['names']);
    expect(found('相反的顺序')).toEqual(['zh']);
    expect(found('reverted 顺序')).toEqual([]);
  });
});
