/**
 * Generated months of one workspace: commits, pushes, failovers and failbacks (T14.5, T14.9, T14.10). The product's rules decide,
 * and a stand-in for the engine applies. test/terraform/plans-variables.test.ts has such cases with the real engine.
 */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { IAC_ANNOTATIONS } from '../../api/terraform/annotations.js';
import {
  keepAfterRun,
  listEarlierValues,
  resolveKeptVariables,
  withoutEnded,
  type KeptVariable,
} from '../../api/terraform/kept-variables.js';
import { listAlsoPending, listUnnamedDestroys } from '../../api/terraform/plans/destroy-guard.js';
import { checkVariablesDeclared } from '../../api/terraform/undeclared-variables.js';
import { listUndeclared } from '../../api/terraform/variables.js';
import { terraformRunOutcome } from '../../crd-bridge/plan/nested/run-outcome.js';
import { listKeptVariableAcks } from '../../crd-bridge/terraform/kept/acks.js';

const EVENTS = [
  'commit',
  'destructiveCommit',
  'rename',
  'push',
  'correctPlans',
  'failover',
  'misspeltFailover',
  'surplusFailover',
  'explicitFailback',
  'linkedFailback',
  'unlinkedFailback',
] as const;

/** One variable switches the standby on. `hasPending` stands for a change of other resources that is not applied yet. */
const createWorld = () => ({
  variable: 'active',
  nameInPlans: 'active',
  hasPending: false,
  hasPendingDestroy: false,
  hasStandby: false,
  lastVariables: [] as { key: string; value: string }[],
  kept: [] as KeptVariable[],
});
type World = ReturnType<typeof createWorld>;

type Variables = World['lastVariables'];

const wantsStandby = (world: World, variables: Variables) =>
  variables.find(({ key }) => key === world.variable)?.value === 'true';

const planDestroys = (world: World, variables: Variables) => ({
  resources: [
    ...(world.hasPendingDestroy ? ['old'] : []),
    ...(world.hasStandby && !wantsStandby(world, variables) ? ['standby'] : []),
  ].map((address) => ({ address, shown: address, action: 'delete' })),
});

/** The destroys that an action leaves pending, as in an Emergency run. */
function listUnrelated(
  world: World,
  own: Variables,
  specs: { run: { variables: Variables }; kept: { key: string; use: string }[]; recovery: { plan: string } },
) {
  const { variables } = specs.run;
  const ids = [...own, ...specs.kept.filter(({ use }) => use === 'Undone')].map(({ key }) => key);
  const others = variables.filter(({ key }) => !ids.includes(key));
  return listEarlierValues(ids, {
    specs: { ...specs, workspace: {} },
    lastApply: { workspace: {}, run: { variables: world.lastVariables } },
    kept: withoutEnded(world.kept),
    plan: specs.recovery.plan,
  })
    .reduce(
      (left, earlier) => listAlsoPending(left, planDestroys(world, [...others, ...earlier])),
      listUnnamedDestroys(planDestroys(world, variables), { accepted: [] }, []),
    )
    .map(({ address }) => address);
}

/** Nobody acknowledges anything, so a plan that waits is discarded. */
function run(world: World, name: string, own: { key: string; value: string }[], recovery?) {
  const request = { variables: own, recovery, isPullRequest: false };
  const { inherited, uses } = resolveKeptVariables(withoutEnded(world.kept), request);
  const variables = [...inherited, ...own];
  const specs = { workspace: {}, run: { variables }, kept: uses, recovery };
  const declared = [world.variable];
  const undeclared = listUndeclared(variables, declared);
  const notes = { declared, undeclared };
  if (checkVariablesDeclared({ specs, isDestroy: false } as never, declared) !== undefined) return 'refused';
  const left = recovery === undefined ? [] : listUnrelated(world, own, specs);
  // After a rename, the standby's destroy is pending whatever the action sets.
  if (left.includes('standby')) return 'refused';
  const wanted = wantsStandby(world, variables);
  const destroysOld = world.hasPendingDestroy && !left.includes('old');
  const isApplied = world.hasPending || destroysOld || wanted !== world.hasStandby;
  const facts = { change: 0, destroy: Number(world.hasStandby && !wanted) + Number(destroysOld) };
  if (isApplied && listKeptVariableAcks({ specs } as never, facts, notes).length > 0) return 'waits';
  if (isApplied)
    Object.assign(world, {
      hasPending: false,
      hasStandby: wanted,
      lastVariables: variables,
    });
  if (destroysOld) world.hasPendingDestroy = false;
  world.kept = keepAfterRun(world.kept, {
    name,
    outcome: isApplied ? 'applied' : 'unchanged',
    variables: own.filter(({ key }) => !undeclared.includes(key)),
    workspaceVariables: [],
    recovery,
  } as never);
  return terraformRunOutcome({
    metadata: {
      name,
      annotations: { [IAC_ANNOTATIONS.origin]: JSON.stringify({ kind: 'action', recovery }) },
    },
    spec: { workspaceRef: { name: 'site' }, variables: own.length === 0 ? undefined : own },
    status: {
      phase: isApplied ? 'applied' : 'planned_and_finished',
      keptVariables: uses,
    },
  } as never).phase;
}

function runAction(world: World, event: (typeof EVENTS)[number], name: string) {
  const { nameInPlans: key, variable } = world;
  const isFailover = /failover/i.test(event);
  const own = {
    failover: [{ key, value: 'true' }],
    misspeltFailover: [{ key: `${variable}e`, value: 'true' }],
    surplusFailover: [
      { key, value: 'true' },
      { key: 'region', value: 'west' },
    ],
    explicitFailback: [{ key, value: 'false' }],
  }[event];
  const recovery = {
    role: 'apply',
    plan: isFailover ? 'failover' : 'failback',
    execution: { name },
    keepsVariables: true,
    reverses: event === 'linkedFailback' ? { plans: ['failover'], except: [] } : undefined,
  };
  const isCorrect =
    event === 'linkedFailback' || (key === variable && !/misspelt|surplus|unlinked/.test(event));
  const hasWork = world.hasStandby !== isFailover;
  const { hasPendingDestroy } = world;
  const result = run(world, name, own ?? [], recovery);
  expect(world.hasPendingDestroy, `${name} leaves an unrelated destroy`).toBe(hasPendingDestroy);
  if (result === 'Succeeded') expect(world.hasStandby, `${name} has succeeded`).toBe(isFailover);
  if (isCorrect && hasWork && world.kept.every((one) => one.variable.key === variable))
    expect(result, `${name} is correct`).toBe('Succeeded');
}

it('no action succeeds without its effect or destroys for others, no correct one is stopped, and no push ends a recovery', () => {
  fc.assert(
    fc.property(fc.array(fc.constantFrom(...EVENTS), { maxLength: 14, size: 'max' }), (events) => {
      const world = createWorld();
      for (const [index, event] of events.entries()) {
        const { hasStandby } = world;
        if (event === 'commit') world.hasPending = true;
        else if (event === 'destructiveCommit') world.hasPendingDestroy = true;
        else if (event === 'rename') world.variable = `standby${index}_on`;
        else if (event === 'correctPlans') world.nameInPlans = world.variable;
        else if (event === 'push') {
          run(world, `push-${index}`, []);
          expect(world.hasStandby, `push-${index}`).toBe(hasStandby);
        } else runAction(world, event, `${event}-${index}`);
      }
    }),
    { numRuns: 3000 },
  );
});
