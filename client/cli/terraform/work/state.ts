import { readFile, writeFile } from 'node:fs/promises';
import { errorMessage } from '../../../../api/core/errors.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import { CliError } from '../../core/cli-error.js';
import type { ClusterConnection } from '../../core/cluster.js';
import { confirmAction } from '../../core/confirm.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import { getTf, parseTfName } from '../objects.js';
import { resolveServerAccess, type ServerAccess, type ServerOptions } from '../server/access.js';
import { createTfServerClient } from '../server/client.js';
import { createWorkspaceStateClient, type WorkspaceStateClient } from '../state/state-client.js';
import { diffStates, type StateChange } from '../state/state-diff.js';
import { refreshWorkspaceStatus } from '../state/refresh-status.js';

/** Options of `drover tf state …`. */
export interface StateOptions extends ServerOptions {
  at?: number;
  file?: string;
  from?: number;
  to?: number;
  id?: string;
  replaceLineage?: boolean;
  yes?: boolean;
  output?: OutputFormat;
}

interface StateCommandContext {
  context: CommandContext;
  cluster: ClusterConnection;
  access: ServerAccess;
  name: string;
  states: WorkspaceStateClient;
  options: StateOptions;
}

const SUBCOMMANDS = { pull, push, versions, diff, rollback, unlock } as const;
const CHANGING_SUBCOMMANDS: ReadonlySet<keyof typeof SUBCOMMANDS> = new Set(['push', 'rollback', 'unlock']);
const MAX_SHOWN = 20;

/** Runs a `drover tf state` subcommand. */
export async function runStateCommand(
  context: CommandContext,
  verb: keyof typeof SUBCOMMANDS,
  text: string,
  options: StateOptions,
): Promise<number> {
  const { name } = parseTfName(text, ['Workspace']);
  const cluster = await context.openCluster();
  const { kube, namespace } = cluster;
  const workspace = await getTf({ kube, namespace, formatCommand: context.formatCommand }, 'Workspace', name);
  const access = await resolveServerAccess(context, cluster, options);
  const client = createTfServerClient(access);
  const states = createWorkspaceStateClient(client, workspace.metadata.uid ?? '');
  try {
    await SUBCOMMANDS[verb]({ context, cluster, access, name, states, options });
    if (CHANGING_SUBCOMMANDS.has(verb)) await refreshWorkspaceStatus(context, cluster, name);
    return EXIT.ok;
  } finally {
    await client.close();
  }
}

async function pull({ context, states, name, options }: StateCommandContext): Promise<void> {
  const bytes = await states.read(options.at);
  if (bytes.length === 0) throw new CliError(`workspace "${name}" has no state`);
  if (options.file === undefined) {
    context.terminal.out(bytes.toString('utf8').trimEnd());
    return;
  }
  await writeFile(options.file, bytes, { mode: 0o600 });
  context.terminal.note(`wrote ${bytes.length} bytes to ${options.file}`);
}

async function push(command: StateCommandContext): Promise<void> {
  const { context, states, options } = command;
  const file = options.file ?? '';
  const bytes = await readFile(file).catch((error: unknown) => {
    throw new CliError(`cannot read ${file}: ${errorMessage(error)}`, { cause: error });
  });
  const changes = diffStates((await states.read()).toString('utf8'), bytes.toString('utf8'));
  if (changes === undefined)
    throw new CliError(`${file} is not a state file: expected JSON with "version": 4`);
  await confirm(command, 'Store this state?', [['file', `${file}, ${bytes.length} bytes`]], changes);
  await states.withLock('push', (lock) => states.store(lock, bytes, options));
  context.terminal.note('stored');
}

async function versions({ context, states, name, options }: StateCommandContext): Promise<void> {
  const { terminal } = context;
  const all = await states.versions();
  if (options.output !== undefined) {
    await printValue(terminal, all, options.output);
    return;
  }
  if (all.length === 0) {
    terminal.note(`workspace ${name} has no state`);
    return;
  }
  const rows = all.map((each) => [
    String(each.version),
    each.rollbackOf === undefined ? each.kind : `${each.kind}, rollback to version ${each.rollbackOf}`,
    String(each.serial),
    String(each.resourceCount),
    String(each.sizeBytes),
    age(each.at, context.now()),
    oneLine(formatWriter(each.by)),
    each.digest.slice(0, 12),
  ]);
  for (const line of renderTextTable(
    ['VERSION', 'KIND', 'SERIAL', 'RESOURCES', 'BYTES', 'AGE', 'BY', 'DIGEST'],
    rows,
  ))
    terminal.out(line);
}

/** Formats the writer of a version. The server reports it as an object with the writer's kind and identity. */
function formatWriter(by: unknown): string {
  if (typeof by === 'string') return by;
  if (typeof by !== 'object' || by === null) return '';
  return Object.values(by)
    .filter((word) => typeof word === 'string' || typeof word === 'number')
    .join(' ');
}

async function diff({ context, states, options }: StateCommandContext): Promise<void> {
  const { terminal } = context;
  const finals = (await states.versions()).filter(({ kind }) => kind === 'final');
  const to = options.to ?? finals[0]?.version;
  const from = options.from ?? finals.find(({ version }) => version < (to ?? 0))?.version;
  if (to === undefined) throw new CliError('the workspace has no state');
  const [before, after] = await Promise.all([
    from === undefined ? Buffer.alloc(0) : states.read(from),
    states.read(to),
  ]);
  const changes = diffStates(before.toString('utf8'), after.toString('utf8'));
  if (changes === undefined) throw new CliError('one of the versions is not a readable state');
  if (options.output !== undefined) {
    await printValue(terminal, { from: from ?? null, to, changes }, options.output);
    return;
  }
  terminal.note(`from ${from === undefined ? 'no state' : `version ${from}`} to version ${to}`);
  for (const change of changes) terminal.out(formatChange(change));
  if (changes.length === 0) terminal.note('no differences in resources or outputs');
}

async function rollback(command: StateCommandContext): Promise<void> {
  const { context, states, options } = command;
  const to = options.to ?? 0;
  const [current, wanted] = await Promise.all([states.read(), states.read(to)]);
  const changes = diffStates(current.toString('utf8'), wanted.toString('utf8')) ?? [];
  await confirm(command, `Roll back to version ${to}?`, [['to', `version ${to}`]], changes, [
    asWarning(
      'ReplacesState',
      'only the state is rolled back: resources created since then remain, and the next plan may create them again',
    ),
  ]);
  const created = await states.withLock('rollback', (lock) => states.rollBack(lock, to, options));
  context.terminal.note(
    `rolled back to version ${to}, stored as version ${created.version} with serial ${created.serial}`,
  );
}

async function unlock(command: StateCommandContext): Promise<void> {
  const { context, states, options, cluster, name } = command;
  const workspace = await getTf(
    { kube: cluster.kube, namespace: cluster.namespace, formatCommand: context.formatCommand },
    'Workspace',
    name,
  );
  const { lock } = workspace.status ?? {};
  const held =
    lock === undefined ? 'none, according to the workspace status' : `${lock.kind} ${oneLine(lock.holder)}`;
  await confirm(
    command,
    'Remove the state lock?',
    [['held by', held]],
    [],
    [
      asWarning(
        'EngineMayRun',
        'make sure that the engine has stopped; otherwise two engines may write the state',
      ),
    ],
  );
  await states.unlock(options.id);
  context.terminal.note('unlocked');
}

/** Shows the cluster, the workspace and the changes, and asks for confirmation. */
async function confirm(
  { context, cluster, access, name, options }: StateCommandContext,
  question: string,
  facts: readonly (readonly [string, string])[],
  changes: readonly StateChange[],
  warnings: readonly Warning[] = [],
): Promise<void> {
  const omitted = changes.length - MAX_SHOWN;
  await confirmAction(
    context.terminal,
    {
      question,
      facts: [
        ['cluster', `${cluster.context} (${cluster.kube.server})`],
        ['namespace', cluster.namespace],
        ['workspace', name],
        ['as', access.identity],
        ...facts,
        ...changes.slice(0, MAX_SHOWN).map((change) => ['', formatChange(change)] as const),
        ...(omitted > 0 ? [['', `and ${omitted} more`] as const] : []),
      ],
      warnings:
        options.replaceLineage === true
          ? [
              ...warnings,
              asWarning(
                'ReplacesState',
                'a state of another lineage may replace the current one, which stays as a version',
              ),
            ]
          : warnings,
    },
    options.yes === true,
  );
}

const SIGNS = { added: '+', removed: '-', changed: '~' } as const;

function formatChange({ kind, address, attributes }: StateChange): string {
  return oneLine(`${SIGNS[kind]} ${address}${attributes === undefined ? '' : ` (${attributes.join(', ')})`}`);
}
