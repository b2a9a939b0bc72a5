import { FIELD_MANAGER } from '../../../../api/core/group.js';
import { conditionOf, homeOf } from '../../../../api/placement/control.js';
import { isHeard } from '../../../../api/placement/managed-objects.js';
import {
  asksFor,
  lastMoveOf,
  specFor,
  wordsOf,
  type Move,
  type Until,
} from '../../../../api/placement/move.js';
import { OCM_APIS } from '../../../../api/placement/names.js';
import { planOf } from '../../../../api/placement/recorded-plan.js';
import type { DRPlacementControl, ManagedCluster } from '../../../../api/placement/types.js';
import { CliError } from '../../core/cli-error.js';
import { confirmIntent, type Intent } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import { factsOf, openControl, type Opened } from '../control.js';
import { watchOpened } from './watch.js';

/** The hub notices that a cluster is down only after five missed heartbeats. */
const HEARD = 'available, according to its last heartbeats';

/** The commands that change the spec. */
export type MoveVerb = 'failover' | 'relocate' | 'test' | 'promote' | 'revert-test';

export interface MoveOptions {
  watch?: boolean;
  until?: Until;
  yes?: boolean;
}

/** Shows the consequences of a move, asks for confirmation and writes the move to the spec. */
export async function move(
  context: CommandContext,
  asked: { verb: MoveVerb; name: string; cluster: string },
  options: MoveOptions,
): Promise<number> {
  const { verb, name } = asked;
  const { terminal, say } = context;
  const opened = await openControl(context, name);
  const { hub, key } = opened;
  let { control } = opened;
  const wanted = moveFor(context, control, asked);
  if (!asksFor(control.spec, wanted)) {
    await confirmIntent(terminal, await intentOf(context, opened, verb, wanted), options.yes === true);
    const { metadata } = (await openControl(context, name)).control;
    if (metadata.generation !== control.metadata.generation)
      throw new CliError(`the spec of ${name} changed in the meantime; no move was requested`, {
        hints: [say(`placement describe ${name}`)],
      });
    control = await hub.kube.patch(
      key,
      { metadata: { uid: control.metadata.uid }, spec: specFor(wanted) },
      { kind: 'merge', fieldManager: FIELD_MANAGER },
    );
  } else if (conditionOf(control, 'Progressing')?.reason === 'Paused') {
    throw new CliError(`${name} already requests ${wordsOf(wanted)} and is waiting for your decision`, {
      hints: [say(`placement describe ${name}`)],
      exitCode: EXIT.waits,
    });
  } else terminal.note(`${name} already requests ${wordsOf(wanted)}`);
  const until = options.until ?? (verb === 'revert-test' ? 'Completed' : undefined);
  if (options.watch === true || options.until !== undefined)
    return watchOpened(context, { ...opened, control }, { until });
  terminal.note(`to watch it: ${say(`placement watch ${name}`)}`);
  return EXIT.ok;
}

/** @throws CliError if the placement would reject or misinterpret the move */
function moveFor(
  { say }: CommandContext,
  control: DRPlacementControl,
  { verb, name, cluster }: { verb: MoveVerb; name: string; cluster: string },
): Move {
  const plan = planOf(control);
  const tested = plan?.sequence === 'test' && plan.done === undefined ? plan.target : undefined;
  if (verb === 'revert-test' && (tested !== undefined || control.spec.dryRun === true))
    return lastMoveOf(control);
  if (verb === 'promote' && tested !== undefined)
    return { action: 'Failover', cluster: tested, dryRun: false };
  if (verb === 'promote' || verb === 'revert-test')
    throw new CliError(`no test of ${name} is running`, {
      hints: [`start one: ${say(`placement test ${name} CLUSTER`)}`],
    });
  if (tested !== undefined && verb !== 'test')
    throw new CliError(`a test of ${name} is running on ${tested}`, {
      hints: [
        `keep its copy: ${say(`placement promote ${name}`)}`,
        `or end it: ${say(`placement revert-test ${name}`)}`,
      ],
    });
  if (plan?.clusters.includes(cluster) === false)
    throw new CliError(
      `"${cluster}" is not a cluster of ${name}; its clusters are ${plan.clusters.join(' and ')}`,
    );
  return { action: verb === 'relocate' ? 'Relocate' : 'Failover', cluster, dryRun: verb === 'test' };
}

async function intentOf(
  context: CommandContext,
  opened: Opened,
  verb: MoveVerb,
  { cluster }: Move,
): Promise<Intent> {
  const { control, hub, key } = opened;
  const home = homeOf(control) ?? '';
  const clusters = planOf(control)?.clusters ?? [cluster];
  // A user who can move an application may not have permission to read ManagedClusters.
  const answerOf = (name: string): Promise<string> =>
    hub.kube.get<ManagedCluster>({ apiVersion: OCM_APIS.cluster, kind: 'ManagedCluster', name }).then(
      (found) => (isHeard(found) ? HEARD : 'unavailable'),
      () => 'cannot be read',
    );
  const answers = new Map(
    await Promise.all(clusters.map(async (name) => [name, await answerOf(name)] as const)),
  );
  const needed = verb === 'failover' || verb === 'promote' ? [cluster] : clusters;
  const synced = control.status?.lastGroupSyncTime;
  const peer = conditionOf(control, 'PeerReady');
  const isLeaving = verb === 'failover' && cluster !== home;
  return {
    question: QUESTIONS[verb](key.name, cluster),
    facts: [
      ...factsOf(opened),
      ...answers,
      ['last sync', synced === undefined ? 'unknown' : `${synced} (${age(synced, context.now())} ago)`],
      ['data loss', lossOf(verb, control, cluster)],
    ],
    warnings: [
      ...(isLeaving && answers.get(home) === HEARD
        ? [`the hub still considers ${home} available; if it is healthy, a relocate would lose no data`]
        : []),
      ...(isLeaving && synced === undefined
        ? [`unless both clusters share storage, the copy on ${cluster} may be stale or incomplete`]
        : []),
      ...needed
        .filter((name) => answers.get(name) === 'unavailable')
        .map((name) => `the move will wait until ${name} is available`),
      ...(peer?.status === 'False' && control.spec.dryRun !== true
        ? [`the peer is not ready, so the move may have to wait: ${oneLine(peer.message ?? '')}`]
        : []),
    ],
  };
}

const QUESTIONS: Record<MoveVerb, (name: string, cluster: string) => string> = {
  failover: (name, cluster) => `Fail ${name} over to ${cluster}?`,
  relocate: (name, cluster) => `Stop ${name}, and move it to ${cluster}?`,
  test: (name, cluster) => `Start a test copy of ${name} on ${cluster}?`,
  promote: (name, cluster) => `Keep the copy of ${name} on ${cluster}?`,
  'revert-test': (name) => `End the test of ${name}?`,
};

function lossOf(verb: MoveVerb, control: DRPlacementControl, cluster: string): string {
  const plan = planOf(control);
  const other = plan?.clusters.find((name) => name !== cluster) ?? 'the other cluster';
  switch (verb) {
    case 'failover':
      return `data written on ${other} since the last sync`;
    case 'relocate':
      return 'none; the application is stopped while it moves';
    case 'test':
      return 'none, but replication is paused while the test runs';
    case 'promote':
      return `data written on ${other} since ${plan?.before.lastGroupSyncTime ?? 'the test began'}`;
    case 'revert-test':
      return `data written by the test copy on ${other}`;
  }
}
