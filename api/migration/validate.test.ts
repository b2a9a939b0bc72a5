import { expect, it } from 'vitest';
import { describeProblems, errorsOf } from '../core/problem.js';
import { validateMigration } from './validate.js';

const VALID_SPEC = { from: 'hub-a', to: 'hub-b', includedManagedClusters: ['a'] };
const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `c${index}`);

it.each<[string, object]>([
  ['spec: selects clusters twice', { includedManagedClustersPlacementRef: 'east' }],
  ['spec: selects no clusters', { includedManagedClusters: undefined }],
  ['spec: selects no clusters', { includedManagedClusters: [] }],
  ['has 2001 clusters', { includedManagedClusters: names(2001) }],
  ['includedManagedClusters[1]: "A.b" is not', { includedManagedClusters: ['a', 'A.b'] }],
  ['PlacementRef: "a/b" is not', { includedManagedClusters: [], includedManagedClustersPlacementRef: 'a/b' }],
  ['spec.from: "" is not', { from: '' }],
  ['is the same as spec.from', { to: 'hub-a' }],
  ...['0', '-5m', '5 minutes', '25h', '999ms'].map((stageTimeout): [string, object] => [
    `"${stageTimeout}" is not a duration from 1s to 24h`,
    { supportedConfigs: { stageTimeout } },
  ]),
])('rejects a spec with: %s [M1.3]', (text, change) => {
  expect(describeProblems(errorsOf(validateMigration({ ...VALID_SPEC, ...change })))).toContain(text);
});

it('only warns about a duplicate cluster, which counts once, and about a short timeout [M1.3]', () => {
  const problems = validateMigration({
    ...VALID_SPEC,
    includedManagedClusters: [...names(2000), 'c1'],
    supportedConfigs: { stageTimeout: '1s' },
  });
  expect(problems.map(({ severity }) => severity)).toEqual(['warning', 'warning']);
});

it.each([
  ['WorksStayBehind:a', true],
  ['KlusterletSettingsStayBehind:hub-a', true],
  ['WorksStayBehind:b', false],
  ['WorksStayBehind:hub-b', false],
  ['WorksStayBehind', false],
  ['DeletesData:a', false],
])('allows the consent %s: %s [M7.5]', (entry, isValid) => {
  expect(validateMigration(VALID_SPEC, [entry])).toHaveLength(isValid ? 0 : 1);
});
