import { type Command, Option } from 'commander';
import { addExamples, type CommandRunner } from '../../core/commands/shared.js';
import type { ReportKeyOptions, ReportVerifyOptions } from '../work/report-verify.js';

const systemNamespaceOption = (): Option =>
  new Option(
    '--system-namespace <name>',
    'namespace in which Drover is installed (env: DROVER_NAMESPACE; default: drover-system)',
  );

export function addReport(program: Command, perform: CommandRunner): void {
  const report = program
    .command('report')
    .summary('download and verify the signed report of a run')
    .description('Download and verify the reports that runs leave if their plan has spec.report.');
  addExamples(report, [['report get shop-switchover-x7k2p --dir evidence', 'download the report of a run']]);
  for (const add of [addGet, addKey, addVerify]) add(report, perform);
}

function addGet(report: Command, perform: CommandRunner): void {
  const command = report
    .command('get')
    .summary('write the report of a run to a directory')
    .description(
      'Write report.json, report.html and a .sig file for each. The execution may have been deleted. If it has no DRReport, unsigned files are rendered from its status. Existing files are never overwritten.',
    )
    .argument('<execution>', 'name of the execution or of the DRReport')
    .option('--dir <dir>', 'directory to write to (default: the name)')
    .action((name: string, options: { dir?: string }, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/report-get.js')).runReportGet(context, name, options),
      ),
    );
  addExamples(command, [['report get shop-switchover-x7k2p --dir evidence', 'download the report of a run']]);
}

function addKey(report: Command, perform: CommandRunner): void {
  const command = report
    .command('key')
    .summary('print the public keys that verify reports')
    .description('Print every public key that has signed reports in this installation, in PEM format.')
    .option('--id <id>', 'print only this key; openssl reads only the first key of a file')
    .addOption(systemNamespaceOption())
    .action((options: ReportKeyOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/report-verify.js')).runReportKey(context, options),
      ),
    );
  addExamples(command, [['report key > drover.pem', 'save the keys for an auditor']]);
}

function addVerify(report: Command, perform: CommandRunner): void {
  const command = report
    .command('verify')
    .summary('check the signatures of a downloaded report')
    .description(
      'Check that a trusted key signed report.json and report.html, and that they belong together. Exits with 0 if they are authentic, with 1 if they are not, and with 3 if there is no key or no report. With --key, no cluster is needed.',
    )
    .argument('<dir>', 'directory with the four files of a report')
    .option('--key <file>', "PEM file with the trusted public keys (default: the cluster's keys)")
    .addOption(systemNamespaceOption())
    .action((dir: string, options: ReportVerifyOptions, self: Command) =>
      perform(self, async (context) =>
        (await import('../work/report-verify.js')).runReportVerify(context, dir, options),
      ),
    );
  addExamples(command, [['report verify evidence --key drover.pem', 'verify a report offline']]);
}
