import { JSON_STRING, parseJsonExactly } from '../../../../api/terraform/json/values.js';
import { escapeControls } from '../../../../api/terraform/plans/text.js';
import type { WorkspaceOutputs } from '../../../../api/terraform/review.js';
import { STATES_PATH } from '../../../../api/terraform/run-pin.js';
import { CliError, usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, parseTfName } from '../objects.js';
import { formatWithheldOutput, WITHHELD_REASONS } from '../render/outputs.js';
import { resolveServerAccess, type ServerOptions } from '../server/access.js';
import { createTfServerClient, requireServerSuccess } from '../server/client.js';

type StateOutput = WorkspaceOutputs['outputs'][number];

/** Options of `drover tf output`. */
export interface TfOutputOptions extends ServerOptions {
  raw?: boolean;
  output?: OutputFormat;
}

/** Prints the outputs of a workspace, or the value of one (T30.7). */
export async function printTfOutputs(
  context: CommandContext,
  { workspace: text, name }: { workspace: string; name: string | undefined },
  options: TfOutputOptions,
): Promise<number> {
  if (options.raw === true && name === undefined) throw usageError('--raw requires the name of an output');
  const { terminal } = context;
  const { name: workspace } = parseTfName(text, ['Workspace']);
  const outputs = await fetchOutputs(context, workspace, options);
  if (name !== undefined) {
    await printOneValue(context, requireValue(context, outputs, { workspace, name }), options);
  } else if (options.output !== undefined) {
    const entries = outputs.map((each) => [
      each.name,
      'json' in each ? { value: parseJsonExactly(each.json) } : { withheld: each.withheld },
    ]);
    await printValue(terminal, Object.fromEntries(entries), options.output);
  } else {
    if (outputs.length === 0) terminal.note(`workspace "${workspace}" has no outputs`);
    for (const each of outputs) terminal.out(escapeControls(formatOutput(each)));
  }
  return EXIT.ok;
}

async function fetchOutputs(
  context: CommandContext,
  name: string,
  options: ServerOptions,
): Promise<StateOutput[]> {
  const { formatCommand } = context;
  const cluster = await context.openCluster();
  const { metadata } = await getTf(
    { kube: cluster.kube, namespace: cluster.namespace, formatCommand },
    'Workspace',
    name,
  );
  const client = createTfServerClient(await resolveServerAccess(context, cluster, options));
  try {
    const response = await client.request('GET', `${STATES_PATH}/${metadata.uid}/outputs`);
    return (requireServerSuccess(response).body as unknown as WorkspaceOutputs).outputs;
  } finally {
    await client.close();
  }
}

/** @returns the JSON text of an output @throws CliError if it does not exist or is withheld */
function requireValue(
  { formatCommand }: CommandContext,
  outputs: readonly StateOutput[],
  { workspace, name }: { workspace: string; name: string },
): string {
  const found = outputs.find((each) => each.name === name);
  if (found === undefined)
    throw new CliError(`workspace "${workspace}" has no output "${name}"`, {
      hints: [oneLine(`its outputs are: ${outputs.map((each) => each.name).join(', ') || 'none'}`)],
    });
  if ('json' in found) return found.json;
  throw new CliError(`output "${name}" is withheld, because ${WITHHELD_REASONS[found.withheld]}`, {
    hints: [`if you may read the state, it has the value: ${formatCommand(`tf state pull ${workspace}`)}`],
  });
}

async function printOneValue(
  { terminal }: CommandContext,
  json: string,
  { raw, output }: TfOutputOptions,
): Promise<void> {
  const value = parseJsonExactly(json);
  if (output === 'yaml') await printValue(terminal, value, output);
  else if (raw !== true || typeof value !== 'string') terminal.out(escapeControls(compactJson(json)));
  // A script needs the exact value, and a terminal must not interpret it.
  else terminal.out(terminal.width === undefined ? value : escapeControls(value));
}

const formatOutput = (output: StateOutput): string =>
  'json' in output
    ? `${output.name} = ${compactJson(output.json)}`
    : formatWithheldOutput({ name: output.name, reason: output.withheld });

const STRING_OR_SPACE = new RegExp(`${JSON_STRING.source}|\\s+`, 'g');

/** Removes the state's indentation and the engine's HTML escapes, without parsing numbers. */
const compactJson = (json: string): string =>
  json.replace(STRING_OR_SPACE, (token) => (token.startsWith('"') ? JSON.stringify(JSON.parse(token)) : ''));
