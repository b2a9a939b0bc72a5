import { parseEpochAnnotation } from '../../../api/core/epoch-annotation.js';
import { findRamenCondition, isDrpcIdle } from '../../../api/placement/control.js';
import { recordedPlanOf } from '../../../api/placement/recorded-plan.js';
import type { DRPlacementControl } from '../../../api/placement/types.js';
import { findPrimaryOutage, readPlacementWaits } from '../../../api/placement/waits.js';
import type { CommandContext } from '../core/context.js';
import { oneLine } from '../core/render/text.js';

/** Returns sentences about what to do, with the commands in them. */
export function suggestNextSteps({ formatCommand }: CommandContext, control: DRPlacementControl): string[] {
  const { name } = control.metadata;
  const stuck = findRamenCondition(control, 'Stuck');
  if (parseEpochAnnotation(control.metadata) === undefined)
    return [
      "No workflow manages this placement. Check that the bridge runs with --systems placement, and that Ramen's hub operator is stopped.",
    ];
  if (stuck?.status === 'True') return [rewriteCommands(oneLine(stuck.message ?? ''), formatCommand)];
  const progressing = findRamenCondition(control, 'Progressing');
  const isAdvised =
    progressing?.reason === 'Paused' ||
    readPlacementWaits(control).some(
      ({ reason }) => reason !== 'WaitingForOldHome' && reason !== 'SpecRefused',
    );
  if (isAdvised && (control.status?.progression !== 'TestingFailover' || control.spec.dryRun !== true))
    return [rewriteCommands(oneLine(progressing?.message ?? ''), formatCommand)];
  const down = findPrimaryOutage(control)?.cluster;
  if (control.status?.phase === 'Deleting')
    return [
      `Nothing: it is deleted once both clusters have removed the protection. If a cluster is permanently lost: ${formatCommand(`placement abandon ${name} ${oneLine(down ?? 'CLUSTER')}`)}`,
    ];
  const plan = recordedPlanOf(control);
  const old = oneLine(plan?.clusters.find((cluster) => cluster !== plan.target) ?? 'CLUSTER');
  if (control.status?.progression === 'TestingFailover')
    return [
      `End the test: ${formatCommand(`placement revert-test ${name}`)}`,
      `Or keep its copy: ${formatCommand(`placement promote ${name}`)}`,
    ];
  if (progressing?.reason === 'WaitingForOldHome')
    return [
      `Nothing: ${old} is cleaned up when it returns. If it is permanently lost: ${formatCommand(`placement abandon ${name} ${old}`)}`,
    ];
  const peer = plan?.clusters.find((cluster) => cluster !== down);
  if (down !== undefined && peer !== undefined && isDrpcIdle(control))
    return [
      `If ${oneLine(down)} will not return soon: ${formatCommand(`placement failover ${name} ${oneLine(peer)}`)}`,
    ];
  return control.metadata.deletionTimestamp === undefined
    ? []
    : [
        `Nothing: the deletion continues when the running plan has ended. To end that plan in its current state: ${formatCommand(`placement abandon ${name} plan`)}`,
      ];
}

/** Rewrites the `drover` commands in a message as they must be typed on this machine. */
const rewriteCommands = (message: string, formatCommand: CommandContext['formatCommand']): string =>
  message.replace(
    /`drover (placement [^`]+) -n [^`]+`/g,
    (_, command: string) => `\`${formatCommand(command)}\``,
  );
