/** Checks that the files, headings, npm scripts and variables that Markdown pages refer to exist. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { BRIDGE } from '../crd-bridge/config.js';
import { environmentVariablesFor } from '../runtime/options/option.js';
import type { OptionTable } from '../runtime/options/option.js';
import { CONSOLE } from '../components/console/server/options.js';
import { GATEWAY } from '../components/migration/gateway/config.js';
import { HUB_AGENT } from '../components/migration/hub-agent/config.js';
import { describeOperatorProgram } from '../components/task-flow/kit/config.js';
import oceanbase from '../components/task-flow/oceanbase/operator.js';
import { SERVER } from '../components/terraform/server/config.js';
import { WORKER } from '../worker/config.js';
import { anchorsOf } from './rules/citations.js';
import { listRepositoryFiles } from './rules/files.js';
import { resolveLinkTarget, findLocalLinks, stripCodeBlocks } from './rules/links.js';

const read = (path: string): string => readFileSync(path, 'utf8');
const PAGES = listRepositoryFiles('.').filter(
  (path) => path.endsWith('.md') && !/^test\/(compat\/releases|samples)\//.test(path),
);
const DEVELOPER_PAGES = PAGES.filter((page) => page.startsWith('docs/dev/'));
/** Paths that pages tell developers to create. */
const OPTIONAL_PATHS = ['test/compat/unreleased'];
const MAX_PAGE_BYTES = 20_000;
const MAX_PARAGRAPH_WORDS = 90;

/** Deployment files that set environment variables. */
const DEPLOYED = [
  'docker-compose.yml',
  ...readdirSync('deploy', { recursive: true, encoding: 'utf8' })
    .filter((name) => /\.(yaml|js)$/.test(name))
    .map((name) => join('deploy', name)),
];
/** Variables that the CLI, the tests or docker-compose.yml read, rather than a component. */
const OTHER_VARIABLES =
  /^DROVER_(MODEL_.*|DEBUG|DOWNLOAD_(MIRROR|CHECKSUMS)|ENGINES|(TEST|BIG|FUZZ)_[A-Z_]+|RECORD|SCREENSHOTS|KUBECONFIG_FILE|NODE|PLACEMENT_CASES|RELEASE_KEY|TF_ACCOUNT|USER|VERSION)$/;

describe('Markdown pages', () => {
  it('link to files and headings that exist', () => {
    const broken = PAGES.flatMap((page) =>
      findLocalLinks(read(page))
        .filter((link) => {
          const [, anchor] = link.split('#');
          const file = resolveLinkTarget(page, link);
          if (!existsSync(file)) return true;
          return anchor !== undefined && file.endsWith('.md') && !anchorsOf(read(file)).has(anchor);
        })
        .map((link) => `${page}: ${link}`),
    );
    expect(broken).toEqual([]);
  });

  it('name npm scripts that exist', () => {
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
    const missing = PAGES.flatMap((page) =>
      [...read(page).matchAll(/npm run (?:--silent )?([a-z][a-z:-]*)/g)]
        .map(([, name = '']) => name)
        .filter((name) => !(name in scripts))
        .map((name) => `${page}: npm run ${name}`),
    );
    expect(missing).toEqual([]);
  });

  it('for developers name identifiers that are in the cited file', () => {
    const references = DEVELOPER_PAGES.flatMap((page) =>
      [
        ...stripCodeBlocks(read(page)).matchAll(
          /`(\w+)(?:\(\))?`\s+(?:in|of|from)\s+\[?`([\w./-]+\.[jt]s)`/g,
        ),
      ].map(([, name = '', path = '']) => ({ page, name, path })),
    );
    expect(references.length).toBeGreaterThan(5);
    expect(
      references.filter(
        ({ name, path }) => !existsSync(path) || !new RegExp(`\\b${name}\\b`).test(read(path)),
      ),
    ).toEqual([]);
  });

  it('for developers name repository paths that exist', () => {
    // Only tracked folders count, which excludes dist/ and .drover/.
    const folders = new Set(listRepositoryFiles('.').map((path) => path.split('/')[0]));
    const references = DEVELOPER_PAGES.flatMap((page) =>
      [...stripCodeBlocks(read(page)).matchAll(/`([\w.-]+\/[\w./-]*)`/g)].map(([, path = '']) => ({
        page,
        path,
      })),
    ).filter(({ path }) => folders.has(path.split('/')[0]));
    expect(references.length).toBeGreaterThan(30);
    expect(references.filter(({ path }) => !existsSync(path) && !OPTIONAL_PATHS.includes(path))).toEqual([]);
  });

  it('in the manual are at most 20 KB, unless they are generated', () => {
    const handWritten = PAGES.filter(
      (page) => page.startsWith('docs/') && !/^<!-- Generated /m.test(read(page)),
    );
    expect(handWritten.length).toBeGreaterThan(60);
    expect(handWritten.filter((page) => statSync(page).size > MAX_PAGE_BYTES)).toEqual([]);
  });

  it('for users have no paragraph or list item of more than 90 words', () => {
    const long = PAGES.filter((page) => /^docs\/(?!dev\/|reference\/)/.test(page)).flatMap((page) =>
      stripCodeBlocks(read(page))
        .split(/\n\s*\n|\n(?= *(?:- |\d+\. |\|))/)
        .filter((text) => text.trim().split(/\s+/).length > MAX_PARAGRAPH_WORDS)
        .map((text) => `${page}: ${text.slice(0, 40)}`),
    );
    expect(long).toEqual([]);
  });

  it('name DROVER_ variables that exist', () => {
    const operator = describeOperatorProgram(oceanbase);
    const known = [BRIDGE, WORKER, SERVER, HUB_AGENT, GATEWAY, CONSOLE, operator].flatMap(
      ({ options, prefix }: { options: OptionTable; prefix?: string }) =>
        Object.entries(options).flatMap(([name, option]) => environmentVariablesFor(name, option, prefix)),
    );
    const unknown = [...PAGES, ...DEPLOYED].flatMap((page) =>
      [...read(page).matchAll(/DROVER_[A-Z\d_]*[A-Z\d]/g)]
        .map(([name]) => name)
        .filter((name) => !known.includes(name) && !OTHER_VARIABLES.test(name))
        .map((name) => `${page}: ${name}`),
    );
    expect(unknown).toEqual([]);
  });
});
