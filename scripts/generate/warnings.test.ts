import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { warning } from '../../api/core/schemas/fields.js';
import { isHarmful } from '../../api/core/warnings/entry.js';
import { ALL_WARNINGS, renderWarningsPage } from './warnings.js';

/** This list only shrinks. Do not add to it: make the product refuse, wait or ask for consent instead. */
const HARMFUL: Record<string, string[]> = {
  'All systems': [],
  'DR plans': [
    'CommandMayRun',
    'DefinitionsDiffer',
    'DrillOverlap',
    'DuplicateParameter',
    'EqualPriority',
    'HasMistakes',
    'IgnoredField.inRollback',
    'IgnoredField.waitReady',
    'InvalidBody',
    'KeptHelmValues',
    'LiteralPlaceholder',
    'MayHaveRun',
    'NoClusterMatches',
    'NoEvidence.failWhen',
    'NoEvidence.namespace',
    'NoEvidence.noApplication',
    'NoEvidence.undo',
    'NoEvidence.wait',
    'NotChecked.fields',
    'NotFound.toDelete',
    'NotFound.toStart',
    'NullIgnored',
    'ObjectiveMissed',
    'OldSiteNotFenced',
    'OtherPod',
    'OtherStateMissing',
    'PlacementDoubt',
    'RemovedKeys',
    'ReplacesList',
    'ReversingPlanNotFound',
    'RunNotKept',
    'RunsMissing',
    'SecretInSpec',
    'ShellMissing',
    'StatusIgnored',
    'StaysSkipped',
    'StepsOwed',
    'SuspectField.directStdin',
    'SuspectField.rollbackMode',
    'SuspectField.secretOutput',
    'UnrevertedAttempts',
    'UnsupportedField.repeatedCommand',
    'ValueAmbiguous',
    'WritesToSurvivor',
  ],
  Terraform: [
    'AdoptsOlderState',
    'AdoptsSharedState',
    'LateState',
    'NeverMatches',
    'UndeclaredVariable',
    'VariableLost',
  ],
  Placement: ['ClaimsNotChecked', 'NetworkMappingIgnored', 'VrgWithoutWork'],
  'Hub migration': ['FewerGuarantees'],
  'Task flows': ['Unsettled'],
  OceanBase: ['TimestampWithoutOffset'],
};

const CODES = Object.values(ALL_WARNINGS).flatMap((entries) => Object.keys(entries));

describe('the catalog of warnings', () => {
  it.each(Object.entries(ALL_WARNINGS))('has no new harmful warning in %s', (system, entries) => {
    const harmful = Object.entries(entries).flatMap(([code, entry]) => (isHarmful(entry) ? code : []));
    expect(harmful.toSorted()).toEqual(HARMFUL[system]);
  });

  it('has each code once', () => {
    expect(CODES.filter((code, index) => CODES.indexOf(code) !== index)).toEqual([]);
  });

  it('has no entry whose code the sources lack', () => {
    const folders = ['activities', 'api', 'client', 'components', 'crd-bridge', 'workflows'];
    const sources = folders
      .flatMap((folder) =>
        readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((path) => `${folder}/${path}`),
      )
      .filter((path) => path.endsWith('.ts') && !/\.test\.ts$|^api\/core\/warnings\//.test(path))
      .map((path) => readFileSync(path, 'utf8'))
      .join('\n');
    expect(CODES.filter((code) => !sources.includes(`'${code}'`))).toEqual([]);
  });

  it('keeps the variant of a code out of the reason', () => {
    expect(warning('spec', 'SuspectField.quorum', 'text')).toEqual({
      severity: 'warning',
      path: 'spec',
      reason: 'SuspectField',
      message: 'text',
    });
  });

  it('lists every warning on the reference page, the harmful ones first', () => {
    const [harmful = [], harmless = []] = renderWarningsPage()
      .split('## Harmless if ignored')
      .map((part) => [...part.matchAll(/^\| `(.+?)` \|/gm)].map(([, code = '']) => code));
    expect(harmful.toSorted()).toEqual(Object.values(HARMFUL).flat().toSorted());
    expect([...harmful, ...harmless].toSorted()).toEqual(CODES.toSorted());
  });
});
