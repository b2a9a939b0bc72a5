/** `drover init --from-namespace` (O12.15). */
import { withoutControls } from '../../../../api/core/text.js';
import { asWarning } from '../../../../api/core/warning.js';
import { isLabel } from '../../../../api/plan/validate/names.js';
import { CliError, usageError } from '../../core/cli-error.js';
import {
  createCommandContext,
  inNamespace,
  quoteShellWord,
  type CommandContext,
} from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printWrittenFiles } from '../../core/print-written-files.js';
import { fieldLines } from '../../core/render/fields.js';
import { oneLine } from '../../core/render/text.js';
import { buildProposalSpec, type ProposalOptions } from '../proposal-options.js';
import { deriveApplication, type Application } from '../protect/application.js';
import type { Approvers } from '../protect/approvals.js';
import { nameAfter, namePlan } from '../protect/direction.js';
import { generateFiles } from '../protect/manifests.js';
import { openSites } from '../protect/open-sites.js';
import type { Site } from '../protect/site.js';
import { describeApplication, listWarnings } from '../protect/summary.js';
import { updateFiles, type FileChange } from '../protect/update-files.js';
import { defaultSystemNamespace } from '../rbac/generate.js';
import { printWarnings } from '../rbac/warnings.js';

export interface InitNamespaceOptions extends ProposalOptions {
  fromNamespace?: string;
  primary?: string;
  standby?: string;
  exclude?: string[];
  readSecrets?: boolean;
  systemNamespace?: string;
}

/** Exits with 1 if an edited file lacks a change of the clusters. */
export async function initFromNamespace(
  context: CommandContext,
  dir: string,
  options: InitNamespaceOptions,
): Promise<number> {
  const wanted = readOptions(context, options);
  context.terminal.note(`reading namespace ${wanted.namespace} on ${wanted.primary} and ${wanted.standby}`);
  const { sites, user } = await openSites(context, wanted);
  const app = deriveApplication(wanted.namespace, sites, options.exclude ?? []);
  const settings = {
    namespace: context.options.namespace ?? nameAfter(app.namespace, 'dr'),
    systemNamespace: options.systemNamespace ?? defaultSystemNamespace(context.environment.env),
    approvers: chooseApprovers(app, options, user),
    readsSecrets: options.readSecrets === true,
  };
  const command = formatOwnCommand(context, { ...options, approver: settings.approvers.users });
  const changes = await updateFiles(dir, generateFiles(app, sites, settings), command);
  printChanges(context, dir, changes);
  const { out, outStyle } = context.terminal;
  for (const line of fieldLines(
    describeApplication(app).map(([label, value]) => [label, oneLine(value)]),
    outStyle,
  ))
    out(`  ${line}`);
  printWarnings(context, listWarnings(app, sites));
  if (changes.some(({ kind }) => kind === 'kept')) return EXIT.invalid;
  if (changes.every(({ kind }) => kind === 'current')) return EXIT.ok;
  out('Next:');
  for (const next of listNextCommands(context, { app, sites, dir, ...settings })) out(`  ${next}`);
  return EXIT.ok;
}

function readOptions(
  context: CommandContext,
  { fromNamespace, primary, standby, systemNamespace }: InitNamespaceOptions,
): { namespace: string; primary: string; standby: string } {
  if (fromNamespace === undefined || primary === undefined || standby === undefined)
    throw usageError(
      '--from-namespace, --primary and --standby need each other',
      '"kubectl config get-contexts" lists the values for --primary and --standby',
    );
  const namespaces = {
    '--from-namespace': fromNamespace,
    '--system-namespace': systemNamespace,
    '--namespace': context.options.namespace,
  };
  for (const [flag, value] of Object.entries(namespaces))
    if (value !== undefined && !isLabel(value))
      throw usageError(
        `${flag} is ${JSON.stringify(value)}`,
        'use a name of lowercase letters, digits and "-"',
      );
  return { namespace: fromNamespace, primary, standby };
}

function chooseApprovers(
  { data, entryPoints }: Application,
  options: ProposalOptions,
  user: string | undefined,
): Approvers {
  const given = buildProposalSpec(options)?.approvers;
  if (given !== undefined || data.names.length + entryPoints.length === 0) return given ?? {};
  if (user !== undefined) return { users: [user] };
  throw new CliError('the plans need an approver, but the API server does not say who you are', {
    hints: ['pass --approver USER or --approver-group GROUP; nothing was written'],
  });
}

/** It names the approver, so that a colleague gets the same files. Paths on this machine are left out. */
function formatOwnCommand({ options: global }: CommandContext, options: InitNamespaceOptions): string {
  const flags = {
    '--from-namespace': options.fromNamespace,
    '--primary': options.primary,
    '--standby': options.standby,
    '--exclude': options.exclude,
    '--approver': options.approver,
    '--approver-group': options.approverGroup,
    '--system-namespace': options.systemNamespace,
    '--namespace': global.namespace,
    '--context': global.context,
  };
  const words = Object.entries(flags).flatMap(([flag, value = []]) =>
    [value].flat().map((one) => `${flag} ${quoteShellWord(one)}`),
  );
  return oneLine(
    ['drover init DIR', ...words, ...(options.readSecrets === true ? ['--read-secrets'] : [])].join(' '),
  );
}

function printChanges(context: CommandContext, dir: string, changes: readonly FileChange[]): void {
  const { out } = context.terminal;
  for (const change of changes) if ('difference' in change) out(withoutControls(change.difference).trimEnd());
  const written = changes.filter(({ kind }) => kind === 'created' || kind === 'updated');
  const kept = changes.filter(({ kind }) => kind === 'kept');
  if (written.length > 0) printWrittenFiles(context, dir, written);
  else if (kept.length === 0) out(`the files in ${dir} match the clusters`);
  printWarnings(
    context,
    kept.map(({ file }) =>
      asWarning(
        'FileKept',
        `${file} has your edits, so it was not written; merge the difference above into it, including the digest`,
      ),
    ),
  );
}

function listNextCommands(
  context: CommandContext,
  {
    app,
    sites,
    dir,
    namespace,
    readsSecrets,
  }: { app: Application; sites: readonly Site[]; dir: string; namespace: string; readsSecrets: boolean },
): string[] {
  const files = `-f ${quoteShellWord(dir)}`;
  const joins = sites.map(
    (site) =>
      `join ${site.name} --from-context ${quoteShellWord(site.context)} ${files}${readsSecrets ? ' --read-secrets' : ''}`,
  );
  const checks = sites
    .filter((site) => site !== app.live)
    .map((site) => `ready ${namePlan(app, site)} --now`);
  // kubectl refuses objects of other namespaces if it gets -n.
  const { formatCommand } = createCommandContext({
    ...context,
    options: { ...context.options, namespace: undefined },
  });
  return [
    ...[...joins, `kubectl apply ${files}`].map(formatCommand),
    ...checks.map(inNamespace(context, namespace).formatCommand),
  ];
}
