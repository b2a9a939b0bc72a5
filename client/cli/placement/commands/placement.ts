import { Option, type Command } from 'commander';
import { addExamples, outputOption, yesOption, type Perform } from '../../core/commands/shared.js';
import type { ListOptions } from '../work/list.js';
import type { MoveOptions, MoveVerb } from '../work/move.js';

const NAME = ['<name>', 'name of the DRPlacementControl'] as const;
const untilOption = (): Option =>
  new Option(
    '--until <state>',
    'Available: it runs on its target (default for a failover); Completed: its peer is ready too',
  ).choices(['Available', 'Completed']);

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
      'Starts the application on a cluster from the last synced copy. The old home is not needed, and is cleaned up when it returns.',
    example: ['shop west --watch', 'east is down'],
  },
  {
    verb: 'relocate',
    summary: 'move an application without losing a write',
    description:
      'Stops the application, syncs its volumes, and starts it on the other cluster. Both clusters must answer.',
    example: ['shop east --watch', 'go back after a failover'],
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
    summary: 'keep the test copy; what home has written since is lost',
    description: 'Turns a test into a failover. What home has written since the test began is lost.',
    example: ['shop', 'the rehearsal has become the real thing'],
  },
  {
    verb: 'revert-test',
    summary: 'end a test; its copy is discarded',
    description: 'Ends a test. What the copy has written is discarded, and the peer follows home again.',
    example: ['shop --watch', 'the rehearsal is over'],
  },
];

/** `drover placement …`: applications that a DRPlacementControl protects. */
export function addPlacement(program: Command, perform: Perform): void {
  const placement = program
    .command('placement')
    .summary('fail over and relocate applications with their volumes')
    .description(
      'Applications that a DRPlacementControl protects. Every command that changes something shows what will happen, and asks.',
    );
  placement.commandsGroup('Looking:');
  addLooking(placement, perform);
  placement.commandsGroup('Moving:');
  for (const move of MOVES) addMove(placement, perform, move);
  placement.commandsGroup('When it is stuck:');
  addHelping(placement, perform);
  addExamples(placement, [
    ['placement list -A', 'where everything runs, and what is stuck'],
    ['placement failover shop west --watch', 'start shop on west'],
  ]);
}

function addLooking(placement: Command, perform: Perform): void {
  const list = placement
    .command('list')
    .summary('where applications run, and how fresh their copies are')
    .description('Lists DRPlacementControls with their cluster, their step and the age of their last sync.')
    .option('-A, --all-namespaces', 'of all namespaces')
    .addOption(outputOption())
    .action((options: ListOptions, self: Command) =>
      perform(self, async (context) => (await import('../work/list.js')).list(context, options)),
    );
  addExamples(list, [['placement list -A', 'of the whole hub']]);
  const describe = placement
    .command('describe')
    .summary('plan, steps, the last answer of each cluster, and what to type')
    .description(
      'Shows one DRPlacementControl. Steps and answers come from its workflow, where Temporal can be reached.',
    )
    .argument(...NAME)
    .addOption(outputOption())
    .action((name: string, options: ListOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/describe.js')).describe(context, name, options),
      ),
    );
  addExamples(describe, [['placement describe shop', 'what does it wait for?']]);
  const watch = placement
    .command('watch')
    .summary('follow a move step by step')
    .description(
      'Prints each step until what the spec asks for is done. Ctrl-C stops watching, not the move.',
    )
    .argument(...NAME)
    .addOption(untilOption())
    .action((name: string, options: MoveOptions, self: Command) =>
      perform(self, async (context) => (await import('../work/watch.js')).watch(context, name, options)),
    );
  addExamples(watch, [['placement watch shop --until Completed', 'until the old home is cleaned up']]);
}

function addMove(
  placement: Command,
  perform: Perform,
  { verb, summary, description, example }: (typeof MOVES)[number],
): void {
  const command = placement
    .command(verb)
    .summary(summary)
    .description(description)
    .argument(...NAME);
  if (verb !== 'promote' && verb !== 'revert-test')
    command.argument('<cluster>', 'the managed cluster to go to');
  command
    .option('-w, --watch', 'follow it')
    .addOption(untilOption())
    .addOption(yesOption())
    .action(() => {
      const [name = '', cluster = ''] = command.args;
      return perform(command, async (context) =>
        (await import('../work/move.js')).move(context, { verb, name, cluster }, command.opts<MoveOptions>()),
      );
    });
  addExamples(command, [[`placement ${verb} ${example[0]}`, example[1]]]);
}

function addHelping(placement: Command, perform: Perform): void {
  const asking =
    (verb: 'resolve' | 'abandon') => (name: string, text: string, options: MoveOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/request.js')).request(context, { verb, name, text }, options),
      );
  const resolve = placement
    .command('resolve')
    .summary('retry or skip the step that it waits at')
    .description(
      'Writes a step again, or goes on without what it waits for. Condition Stuck names the words to use.',
    )
    .argument(...NAME)
    .argument('<what>', 'PLAN/STEP/retry, PLAN/STEP/skip, or adopt after the loss of Temporal')
    .addOption(yesOption())
    .action(asking('resolve'));
  addExamples(resolve, [['placement resolve shop 2/F3/skip', 'fail over without MaintenanceMode']]);
  const abandon = placement
    .command('abandon')
    .summary('stop waiting for a cluster that is lost')
    .description(
      'Ends the clean-up after a failover, or a deletion, without a cluster. While it is being deleted, "plan" ends the running plan as it stands.',
    )
    .argument(...NAME)
    .argument('<cluster>', 'the cluster, or plan')
    .addOption(yesOption())
    .action(asking('abandon'));
  addExamples(abandon, [['placement abandon shop east', 'east will not come back']]);
}
