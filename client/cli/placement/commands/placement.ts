import type { Command } from 'commander';
import type { PlacementAction } from '../../../../api/placement/recorded-plan.js';
import { addExamples, changeCauseOption, yesOption, type CommandRunner } from '../../core/commands/shared.js';
import type { PlacementMoveOptions, MoveVerb } from '../work/move.js';
import { addWatchOptions } from '../../core/watch-options.js';
import { addInspectCommands } from '../../inspect/commands/shared.js';
import { addSelection, untilOption } from './shared.js';

const NAME = ['<placement>', 'name of the DRPlacementControl'] as const;
const TARGET = 'the target managed cluster';
const EVACUATIONS: Partial<Record<MoveVerb, PlacementAction>> = {
  failover: 'Failover',
  relocate: 'Relocate',
};

const MOVES: readonly {
  verb: MoveVerb;
  summary: string;
  description: string;
  example: readonly [string, string];
}[] = [
  {
    verb: 'failover',
    summary: 'start an application on its peer cluster; writes since the last sync are lost',
    description:
      'Starts the application on a cluster from the last synced copy. The previous primary cluster is not needed, and is cleaned up when it returns.',
    example: ['shop west --watch', 'east is down'],
  },
  {
    verb: 'relocate',
    summary: 'move an application without data loss',
    description:
      'Stops the application, syncs its volumes, and starts it on the other cluster. Both clusters must be available.',
    example: ['shop east --watch', 'fail back after a failover'],
  },
  {
    verb: 'test',
    summary: 'start a test copy on the peer while the application keeps running',
    description:
      'Starts a copy on the peer. Nothing is replicated until "revert-test" ends the test or "promote" keeps the copy.',
    example: ['shop west --watch', 'rehearse a failover'],
  },
  {
    verb: 'promote',
    summary: 'keep the test copy; writes on the primary since the test began are lost',
    description:
      'Turns a test into a failover. Data written on the primary cluster since the test began is lost.',
    example: ['shop', 'turn the rehearsal into a real failover'],
  },
  {
    verb: 'revert-test',
    summary: 'end a test and discard its copy',
    description:
      'Ends a test. Data written by the test copy is discarded, and replication from the primary cluster resumes.',
    example: ['shop --watch', 'end the rehearsal'],
  },
];

/** Adds `drover placement`, the commands for applications that a DRPlacementControl protects. */
export function addPlacementCommands(program: Command, perform: CommandRunner): void {
  const placement = program
    .command('placement')
    .summary('fail over and relocate applications with their volumes')
    .description(
      'Manages applications that a DRPlacementControl protects. Every command that makes a change shows what will happen and asks for confirmation.',
    );
  placement.commandsGroup('Inspect:');
  addInspectCommands(placement, perform, 'placement');
  placement.commandsGroup('Move:');
  for (const move of MOVES) addMoveCommand(placement, perform, move);
  placement.commandsGroup('Troubleshoot:');
  addRecoveryCommands(placement, perform);
  addExamples(placement, [
    ['placement get -A', 'show where each application runs and which are stuck'],
    ['placement failover shop west --watch', 'start shop on west'],
  ]);
}

function addMoveCommand(
  placement: Command,
  perform: CommandRunner,
  { verb, summary, description, example }: (typeof MOVES)[number],
): void {
  const command = placement.command(verb).summary(summary).description(description);
  const action = EVACUATIONS[verb];
  if (action === undefined) command.argument(...NAME);
  else
    addSelection(command, TARGET).option(
      '--accept-loss',
      `continue ${verb === 'failover' ? 'from an incomplete, old or missing copy, and ' : ''}without the claims that the target cannot restore`,
    );
  if (verb === 'failover')
    command
      .option('--strict', 'watch, and exit with code 1 if data is missing, even if you accept that')
      .option('--no-strict', 'with --watch: exit with code 0 although data is missing');
  if (verb === 'test') command.argument('<cluster>', TARGET);
  addWatchOptions(command)
    .addOption(untilOption())
    .addOption(changeCauseOption())
    .addOption(yesOption())
    .action(() =>
      perform(command, async (context) => {
        const [name = '', cluster = ''] = command.args;
        const options = command.opts<PlacementMoveOptions>();
        const selection = (await import('../work/evacuation/selection.js')).readSelection(command);
        if (action === undefined || selection === undefined)
          return (await import('../work/move.js')).movePlacement(context, { verb, name, cluster }, options);
        const { evacuateCluster } = await import('../work/evacuation/evacuate.js');
        return evacuateCluster(context, { ...options, ...selection, action });
      }),
    );
  addExamples(command, [
    [`placement ${verb} ${example[0]}`, example[1]],
    ...(action ? [[`placement ${verb} --from east -A`, 'move every application off east'] as const] : []),
  ]);
}

function addRecoveryCommands(placement: Command, perform: CommandRunner): void {
  const requestAction =
    (verb: 'resolve' | 'abandon') =>
    (name: string, text: string, options: PlacementMoveOptions, self: Command) =>
      perform(self, async (context) => {
        const selection = (await import('../work/evacuation/selection.js')).readSelection(self);
        if (selection === undefined)
          return (await import('../work/request.js')).sendPlacementRequest(
            context,
            { verb, name, text },
            options,
          );
        return (await import('../work/evacuation/abandon.js')).abandonCluster(context, {
          ...options,
          ...selection,
        });
      });
  const resolve = placement
    .command('resolve')
    .summary('retry or skip the step that is waiting')
    .description(
      "Repeats a step's write, or continues without what the step is waiting for. The Stuck condition gives the argument to use.",
    )
    .argument(...NAME)
    .argument('<what>', 'PLAN/STEP/retry, PLAN/STEP/skip, or adopt after Temporal was lost')
    .addOption(changeCauseOption())
    .addOption(yesOption())
    .action(requestAction('resolve'));
  addExamples(addWatchOptions(resolve), [
    ['placement resolve shop 2/F3/skip', 'fail over without MaintenanceMode'],
  ]);
  const abandon = placement
    .command('abandon')
    .summary('stop waiting for a lost cluster')
    .description(
      'Finishes the cleanup after a failover, or a deletion, without waiting for a cluster. During a deletion, "plan" ends the running plan in its current state.',
    );
  addSelection(abandon, 'the cluster, or plan')
    .option('--accept-loss', 'continue although the last copy of the data is then deleted or overwritten')
    .addOption(changeCauseOption())
    .addOption(yesOption())
    .action(requestAction('abandon'));
  addExamples(addWatchOptions(abandon), [
    ['placement abandon shop east', 'east will not come back'],
    ['placement abandon --from east -A', 'the same for all that wait for east'],
  ]);
}
