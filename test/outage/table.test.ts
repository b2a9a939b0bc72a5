/** Every action type that has a target, against each way of dying, before and during the action. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ACTIONS } from '../../api/plan/actions/table.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { RELAY_FAULTS } from '../../local/network/relay.js';
import { DEAD_SITE_TYPES, runDeadSiteCase, type DeadSiteCase } from '../faults/dead-site.js';
import { startSecondCluster, type SecondCluster } from '../support/second-cluster.js';
import { openStack, type Stack } from '../support/stack.js';

let stack: Stack;
let second: SecondCluster;
beforeAll(async () => {
  [stack, second] = await Promise.all([openStack('dead'), startSecondCluster()]);
});
afterAll(() => Promise.all([stack.close(), second.close()]));

async function findViolations(type: DeadSiteCase['type'], runMode: DeadSiteCase['runMode']) {
  const setup = { ...stack, site: { kube: second.kube, upstream: parseKubeconfig(second.kubeconfig) } };
  const cases = RELAY_FAULTS.flatMap((fault) =>
    (['before', 'during'] as const).map((moment) => ({ type, fault, moment, runMode })),
  );
  return (await Promise.all(cases.map((one) => runDeadSiteCase(setup, one)))).flat();
}

it('the table has every type that takes a target', () => {
  const types = Object.entries(ACTIONS).flatMap(([type, descriptor]) =>
    'targetable' in descriptor ? type : [],
  );
  expect(types.toSorted()).toEqual(['Exec', 'HTTP', 'Job', 'KubernetesResource', 'Wait', 'Workloads']);
});

it.each(DEAD_SITE_TYPES)(
  'an emergency %s ends, reports its effect truly, and is reverted exactly [S3.69]',
  async (type) => {
    expect(await findViolations(type, 'Emergency')).toEqual([]);
  },
);

it.each(['Apply', 'Job', 'Script', 'Exec'] as const)(
  'a planned %s counts a dead target against its timeout and retries [S3.69]',
  async (type) => {
    expect(await findViolations(type, 'Planned')).toEqual([]);
  },
);
