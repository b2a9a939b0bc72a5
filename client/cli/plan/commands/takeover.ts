import { Option, type Command } from 'commander';
import { addExamples, type CommandRunner, yesOption } from '../../core/commands/shared.js';
import type { TakeoverOptions } from '../work/takeover.js';

const JOURNAL_FLAGS = [
  'allowPartial',
  'replaceDefinitions',
  'journalUrl',
  'journalKeys',
  'journalCredentials',
  'journalRegion',
];

export function addTakeover(program: Command, perform: CommandRunner): void {
  const command = program
    .command('takeover')
    .summary("make a standby active after the loss of Drover's own site")
    .description(
      'Show what the journal contains, claim it for this site, and restore it. The site that was active becomes a standby. Plans and interrupted runs are restored first, and the commands that continue or revert those runs are printed. No run is started. If the command is interrupted, run it again. A standby supplies the journal settings; a local environment needs the flags.',
    )
    .option('--dry-run', 'show the journal and try what a takeover needs; change nothing in the cluster')
    .option('--allow-partial', 'go on without records that are damaged, or that this cluster rejects')
    .option(
      '--replace-definitions',
      'replace plans, workflows, policies and triggers that differ from the journal',
    )
    .addOption(
      new Option(
        '--without-journal',
        'if the bucket is down too: become active with the plans that are here',
      ).conflicts([...JOURNAL_FLAGS, 'releaseRuns']),
    )
    .option('--reason <text>', 'why this site takes over without the journal')
    .addOption(
      new Option(
        '--release-runs',
        'at a site that was off and cannot read the bucket: let its open runs go on',
      ).conflicts(JOURNAL_FLAGS),
    )
    .option('--journal-url <url>', 'https://HOST/BUCKET[/PREFIX] (env: DROVER_JOURNAL_URL)')
    .option('--journal-keys <dir>', "directory of the journal's keys (env: DROVER_JOURNAL_KEYS)")
    .option(
      '--journal-credentials <dir>',
      "directory of the bucket's credentials (env: DROVER_JOURNAL_CREDENTIALS)",
    )
    .option('--journal-region <name>', 'region of the bucket (env: DROVER_JOURNAL_REGION)')
    .option(
      '--system-namespace <name>',
      'namespace in which Drover is installed (env: DROVER_NAMESPACE; default: drover-system)',
    )
    .addOption(yesOption())
    .action((options: TakeoverOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/takeover.js')).runTakeoverCommand(context, options),
      ),
    );
  addExamples(command, [
    ['takeover --dry-run --use-current-cluster', 'check that a standby could take over'],
    ['takeover --use-current-cluster', 'make the standby active'],
    [
      'takeover --without-journal --reason "region lost" --use-current-cluster',
      'do that while the bucket is down',
    ],
    [
      'takeover --journal-url https://s3.example.com/drover --journal-keys keys --journal-credentials s3',
      'take over in the local environment',
    ],
  ]);
}
