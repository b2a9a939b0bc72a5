import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { findReason, REASON_GROUPS } from './reasons.js';
import { hasUnknownEnd, mayHideRollback, mayLackLaterRuns, wasLost } from './reasons/properties.js';

const readAll = (folder: string, pattern: RegExp): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => pattern.test(name))
    .map((name) => readFileSync(join(folder, name), 'utf8'));

const namesIn = (text: string): string[] =>
  [...text.matchAll(/`([A-Z][A-Za-z]*[a-z][A-Za-z]*)`/g)].map(([, name = '']) => name);

/** The phrases with which the contracts name a failure reason, followed by one reason or a list of them. */
const FAILURE_PHRASE =
  /(?:\b(?:fails?|Failed|rejects?|rejected|refuses?|refused|Cancelled|Skipped|False`?|Invalid)\b[^.`|]{0,40}?\bwith(?: the)?(?: reason)?|\breason is) ((?:`\w+`(?:,? (?:or |and )?(?:with )?)?)+)/g;

const catalog = REASON_GROUPS.flatMap(({ reasons }) => Object.keys(reasons));
const lacking = (names: readonly string[]): string[] =>
  [...new Set(names)].filter((name) => findReason(name) === undefined);

describe('the catalog of reasons', () => {
  it('has every failure reason that the contracts of plans name [O9.2]', () => {
    const pages = ['plans', 'operations'].flatMap((system) =>
      readAll(`docs/dev/contracts/${system}`, /\.md$/),
    );
    const named = pages.flatMap((page) =>
      [...page.replace(/\s+/g, ' ').matchAll(FAILURE_PHRASE)].flatMap(([, list = '']) => namesIn(list)),
    );
    expect(named).toEqual(expect.arrayContaining(['PlanBusy', 'RunLost', 'NoWorker', 'StoreUnreachable']));
    expect(lacking(named)).toEqual([]);
  });

  it('has every reason of the troubleshooting page [O9.2]', () => {
    const page = readFileSync('docs/operate/troubleshooting.md', 'utf8');
    const named = namesIn(page.slice(page.indexOf('## A run is not progressing')));
    expect(named).not.toEqual([]);
    expect(lacking(named)).toEqual([]);
  });

  it('lists each reason once, and only reasons that the code has [O9.2]', () => {
    expect(catalog.filter((name, index) => catalog.indexOf(name) !== index)).toEqual([]);
    const code = ['api', 'activities', 'crd-bridge', 'kube', 'restore', 'shared', 'workflows']
      .flatMap((folder) => readAll(folder, /(?<!\.test)\.ts$/))
      .join('\n');
    const literals = new Set([...code.matchAll(/'([A-Z]\w+)'/g)].map(([, name]) => name));
    expect(catalog.filter((name) => !literals.has(name))).toEqual([]);
  });

  it.each([
    ['StageFailed', [false, false, false, false]],
    ['RunTerminated', [true, false, false, false]],
    ['SiteLost', [false, true, false, false]],
    ['RunLost', [true, true, true, false]],
    ['TakenOver', [true, true, true, false]],
    ['JournalGap', [true, true, true, true]],
    ['RestoredCopy', [true, true, true, true]],
    ['FromALaterRelease', [false, false, false, false]],
    ['constructor', [false, false, false, false]],
  ])('classifies the end %s', (reason, expected) => {
    expect([mayHideRollback, wasLost, hasUnknownEnd, mayLackLaterRuns].map((has) => has(reason))).toEqual(
      expected,
    );
  });

  it('has no entry for an unknown reason, even one that names a property of every object [O9.2]', () => {
    expect(['Unheard', 'constructor', undefined].map(findReason)).toEqual([undefined, undefined, undefined]);
  });
});
