import { errorMessage } from '../../../../api/core/errors.js';
import { JOURNAL_CONFIG_MAP, updateJournalState } from '../../../../shared/records/journal-state.js';
import { countOf } from '../../../../api/core/text.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import type { KubeClient } from '../../../../kube/client.js';
import type { ObjectKey } from '../../../../kube/object.js';
import { CliError } from '../../core/cli-error.js';
import { confirmAction } from '../../core/confirm.js';
import { runsControlPlane, type ClusterConnection } from '../../core/cluster.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { findServingBridge } from '../../core/serving-bridge.js';
import {
  cancelAllExecutions,
  findInstallation,
  findDroverWebhooks,
  removeExecutionFinalizers,
  deleteAllAndWait,
  removeSnapshots,
} from '../uninstall.js';
import type { FoundExecution, Installation } from '../uninstall.js';
import { shippedArgument } from '../../core/shipped-argument.js';

export interface UninstallOptions {
  cancelRuns?: boolean;
  abandonRuns?: boolean;
  keepKinds?: boolean;
  ignoreBridge?: boolean;
  timeout: string;
  yes?: boolean;
}

/** Maximum number of objects that a message lists by name. */
const MAX_NAMED = 5;

const REMOVE_TIMEOUT_MS = 120_000;

/** Removes Drover from the selected cluster. */
export async function runUninstallCommand(
  context: CommandContext,
  options: UninstallOptions,
): Promise<number> {
  const { terminal } = context;
  const { kube, context: name, local } = await context.openCluster();
  const found = await findInstallation(kube);
  const live = found.executions.filter(({ hasEnded }) => !hasEnded);
  await confirmAction(
    terminal,
    {
      question: 'Remove all of this?',
      facts: [
        ['context', `${name} (${kube.server})`],
        ...summarizeInstallation(found, options.keepKinds === true),
      ],
      warnings: buildWarnings(live, options),
    },
    options.yes === true,
  );
  await ensureRunsFinished(context, kube, live, options);
  await remove(context, kube, found.deployments, 'bridge and worker');
  if (options.ignoreBridge !== true) await ensureNoBridgeRunning(context, kube, { found, embedded: local });
  await remove(context, kube, found.webhooks, 'webhooks');
  const released = await removeExecutionFinalizers(kube);
  if (released > 0) terminal.note(`finalizers: removed from ${countOf(released, 'execution')}`);
  // Minutes may have passed since the first read. A workspace created since then must not be deleted with its CRD.
  const now = await findInstallation(kube);
  if (options.keepKinds !== true) {
    const kinds = found.kinds.filter((shown) => now.kinds.some((kind) => kind.name === shown.name));
    await leaveJournal(context, kube);
    await remove(context, kube, kinds, 'CRDs and their objects');
    const snapshots = await removeSnapshots(kube);
    if (snapshots > 0) terminal.note(`snapshots: removed ${snapshots}`);
  }
  if ((await findDroverWebhooks(kube)).length > 0) {
    throw new CliError('a bridge is still running and has recreated the webhooks', {
      hints: ['stop it, then run this command again'],
    });
  }
  for (const group of now.groupsInUse) terminal.note(`kept: ${describeKeptGroup(group)}`);
  if (local !== undefined) {
    terminal.out('Drover was removed from this cluster. To stop the processes started by "up", run:');
    terminal.out(`  ${context.formatCommand('down')}`);
    return EXIT.ok;
  }
  terminal.out(
    'Drover was removed from this cluster. To also delete its service accounts, RBAC and keys, run:',
  );
  terminal.out(
    `  kubectl delete --ignore-not-found -f ${shippedArgument('deploy/programs')} -f ${shippedArgument('deploy/webhook')} -f ${shippedArgument('deploy/rbac')}`,
  );
  return EXIT.ok;
}

/** An installation that came back as the active one would copy the empty cluster over its journal (S10.14). */
async function leaveJournal({ terminal }: CommandContext, kube: KubeClient): Promise<void> {
  const { items } = await kube.list(
    { apiVersion: 'v1', kind: 'ConfigMap' },
    { fieldSelector: `metadata.name=${JOURNAL_CONFIG_MAP}`, metadataOnly: true },
  );
  for (const { metadata } of items) {
    const { site } = await updateJournalState(
      kube,
      metadata.namespace ?? '',
      ({ site: own }) => (own.claim === undefined ? {} : { site: { ...own, phase: 'Standby' } }),
      { mayCreate: false },
    );
    if (site.claim !== undefined)
      terminal.note(
        'journal: kept; after a reinstall, this site is a standby until "drover takeover" restores it',
      );
  }
}

/** A bridge outside the cluster would keep running without its CRDs and register its webhooks again. */
async function ensureNoBridgeRunning(
  context: CommandContext,
  kube: KubeClient,
  { found, embedded }: { found: Installation; embedded: ClusterConnection['local'] },
): Promise<void> {
  const serving = await findServingBridge(kube, {
    onWait: (seconds) =>
      context.terminal.note(`bridge: checking whether one is still running (up to ${seconds} s)`),
  });
  if (serving === undefined) return;
  const others = found.deployments.length === 0 ? '' : ' even though the Deployments were removed';
  throw new CliError(`${serving}${others}; nothing else was removed`, {
    hints: [formatStopHint(context, embedded), 'to continue anyway, pass --ignore-bridge'],
  });
}

function formatStopHint(context: CommandContext, embedded: ClusterConnection['local']): string {
  if (embedded === undefined)
    return 'stop the bridge and worker that run outside the cluster, then run this command again';
  const stops = `this bridge was started by "up": ${context.formatCommand('down')} stops it`;
  return runsControlPlane(embedded)
    ? `${stops} together with this cluster, whose data is in ${embedded.paths.root}`
    : `${stops}; then run this command again`;
}

function summarizeInstallation(found: Installation, keepKinds: boolean): [string, string][] {
  const { executions, plans, workflows, deployments, webhooks, kinds } = found;
  const named = (keys: readonly ObjectKey[]): string =>
    keys.length === 0 ? 'none' : keys.map(({ name }) => name).join(', ');
  const objects = [
    countOf(workflows, 'workflow'),
    countOf(plans, 'plan'),
    countOf(executions.length, 'execution'),
    ...(found.reports > 0 ? [countOf(found.reports, 'signed report')] : []),
  ].join(', ');
  return [
    ['deployments', named(deployments)],
    ['webhooks', webhooks.length === 0 ? 'none' : webhooks.map(({ kind }) => kind).join(', ')],
    ['CRDs', keepKinds ? `kept, with ${objects}` : `${named(kinds)}, with ${objects}`],
    ...found.groupsInUse.map((group): [string, string] => ['kept', describeKeptGroup(group)]),
  ];
}

const describeKeptGroup = (group: string): string =>
  `the CRDs of ${group}, whose objects will no longer be reconciled; to remove these CRDs too, delete the objects while a bridge is running`;

function buildWarnings(live: readonly FoundExecution[], options: UninstallOptions): Warning[] {
  if (live.length === 0) return [];
  const what = `${describeUnfinished(live)}: ${formatNames(live)}`;
  const fate =
    options.cancelRuns === true
      ? '; they will be canceled'
      : options.abandonRuns === true
        ? '; they will be abandoned'
        : '';
  return [asWarning('UninstallWithRuns', `${what}${fate}`)];
}

const describeUnfinished = ({ length }: readonly FoundExecution[]): string =>
  length === 1 ? '1 execution has not finished' : `${length} executions have not finished`;

function formatNames(executions: readonly FoundExecution[]): string {
  const shown = executions.slice(0, MAX_NAMED).map(({ namespace, name }) => `${namespace}/${name}`);
  return executions.length > MAX_NAMED ? `${shown.join(', ')}, …` : shown.join(', ');
}

async function ensureRunsFinished(
  context: CommandContext,
  kube: KubeClient,
  live: readonly FoundExecution[],
  options: UninstallOptions,
): Promise<void> {
  const seconds = Number(options.timeout);
  if (!Number.isFinite(seconds) || seconds < 0) {
    throw new CliError(`invalid --timeout ${options.timeout}: expected a number of seconds`, {
      exitCode: EXIT.usage,
    });
  }
  let left = live;
  if (options.cancelRuns === true && live.length > 0) {
    let shown = -1;
    left = await cancelAllExecutions(kube, {
      timeoutMs: seconds * 1000,
      onWait: (count) => {
        if (count !== shown) context.terminal.note(`runs: waiting for ${count} to finish`);
        shown = count;
      },
    }).catch((error: unknown) => {
      if (options.abandonRuns !== true) throw error;
      context.terminal.note(`runs: cannot cancel: ${errorMessage(error)}`);
      return live;
    });
  }
  if (left.length === 0 || options.abandonRuns === true) return;
  throw new CliError(`${describeUnfinished(left)}: ${formatNames(left)}; nothing was removed`, {
    hints: [
      ...(options.cancelRuns === true
        ? [
            `to see what blocks them, run: ${context.formatCommand('describe EXECUTION -n NAMESPACE')}; they can finish only while a bridge is running`,
          ]
        : ['wait for them to finish, or cancel them with --cancel-runs']),
      'to uninstall anyway, pass --abandon-runs; they may keep running in Temporal until you terminate them',
    ],
  });
}

async function remove(
  context: CommandContext,
  kube: KubeClient,
  keys: readonly ObjectKey[],
  what: string,
): Promise<void> {
  if (keys.length === 0) return;
  context.terminal.note(`${what}: removing`);
  const left = await deleteAllAndWait(kube, keys, { timeoutMs: REMOVE_TIMEOUT_MS });
  if (left.length > 0) {
    throw new CliError(
      `${what}: not deleted: ${left.map(({ kind, name }) => `${kind} ${name}`).join(', ')}`,
      {
        hints: ['a finalizer is blocking their deletion; inspect them, then run this command again'],
      },
    );
  }
}
