/**
 * Runs random sequences of actions on one object in a real API server, and checks that undo restores it exactly. Set
 * DROVER_FUZZ_CASES (and --testTimeout) for more cases per kind, and DROVER_FUZZ_SEED for a different seed.
 */
import fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createDice } from '../fuzz/dice.js';
import type { Dice } from '../fuzz/dice.js';
import {
  generateDataField,
  describeUndoFailure,
  generateUndoScenario,
  runUndoScenario,
  THINGS,
} from '../fuzz/undo/scenario.js';
import type { UndoFuzzKind } from '../fuzz/undo/scenario.js';
import { openActionTestEnvironment } from '../support/attempts.js';
import type { ActionTestEnvironment } from '../support/attempts.js';
import { servers } from '../support/servers.js';
import { poll } from '../support/poll.js';

const { DROVER_FUZZ_CASES: requestedCases, DROVER_FUZZ_SEED: seed = '6' } = process.env;

let testEnv: ActionTestEnvironment;
let things: UndoFuzzKind;
beforeAll(async () => {
  testEnv = await openActionTestEnvironment(servers.kubeconfig);
  const group = `${testEnv.namespace}.example.org`;
  const anything = { 'x-kubernetes-preserve-unknown-fields': true };
  await testEnv.kube.create({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `things.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { plural: 'things', kind: 'Thing' },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: {
            openAPIV3Schema: {
              type: 'object',
              properties: {
                data: { type: 'object', additionalProperties: { type: 'string' } },
                spec: {
                  type: 'object',
                  ...anything,
                  properties: {
                    replicas: { type: 'integer', default: 1 },
                    type: { type: 'string', default: 'Local' },
                    open: { nullable: true, ...anything },
                  },
                },
              },
            },
          },
        },
      ],
    },
  });
  const identity = { apiVersion: `${group}/v1`, kind: 'Thing' };
  things = { ...THINGS, identity };
  await poll(
    () => testEnv.kube.resolve(identity.apiVersion, identity.kind, { refresh: true }).catch(() => undefined),
    (found) => found !== undefined,
  );
});
afterAll(async () => {
  await testEnv.kube.delete({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    name: `things.${testEnv.namespace}.example.org`,
  });
  await testEnv.close();
});

const configMaps: UndoFuzzKind = {
  identity: { apiVersion: 'v1', kind: 'ConfigMap' },
  fields: generateDataField,
  isBuiltIn: true,
};
/** The API server allocates addresses and ports, and releases them when the type changes. */
const services: UndoFuzzKind = {
  identity: { apiVersion: 'v1', kind: 'Service' },
  isBuiltIn: true,
  fields(dice: Dice) {
    const ports = () =>
      dice.list(1, 2, (index) => ({ name: `p${index}`, port: dice.int(80, 82) + 10 * index }));
    switch (dice.one(['External', 'Cluster', 'Node', 'Selector'] as const)) {
      case 'External':
        return { spec: { type: 'ExternalName', externalName: 'site-b.example.org' } };
      case 'Cluster':
        return { spec: { type: 'ClusterIP', externalName: null, ports: ports() } };
      case 'Node':
        return { spec: { type: 'NodePort', externalName: null, ports: ports() } };
      case 'Selector':
        return { spec: { selector: { app: dice.one(['a', 'b']) }, ports: ports() } };
    }
  },
};

it.each<[string, () => UndoFuzzKind, number]>([
  ['ConfigMap', () => configMaps, 8],
  ['Service', () => services, 8],
  ['custom resource', () => things, 8],
])('sequences of actions on a %s are undone exactly [S3.17]', async (what, kindOf, cases) => {
  const kind = kindOf();
  let number = 0;
  let steps = 0;
  await fc.assert(
    fc.asyncProperty(fc.gen(), async (g) => {
      const sequence = generateUndoScenario(createDice(g), kind, 4);
      const name = `${what.toLowerCase().replaceAll(' ', '-')}-${(number += 1)}`;
      const outcome = await runUndoScenario(sequence, { env: testEnv, kind, name });
      steps += outcome.results.filter((result) => result.kind === 'succeeded').length;
      const fault = describeUndoFailure(outcome);
      if (fault !== undefined) throw new Error(`${fault}\n${JSON.stringify(sequence)}`);
      // Each Service uses a cluster IP, and only a few hundred are available.
      await testEnv.kube.delete({ ...kind.identity, namespace: testEnv.namespace, name });
    }),
    { numRuns: Number(requestedCases ?? cases), seed: Number(seed) },
  );
  expect(steps).toBeGreaterThan(cases);
});
