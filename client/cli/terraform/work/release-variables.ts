import { formatVariableNames } from '../../../../api/terraform/kept-variable-texts.js';
import type { Workspace } from '../../../../api/terraform/schema/workspace.js';
import { pollUntil } from '../../../../runtime/poll.js';
import { CliError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { oneLine } from '../../core/render/text.js';
import { getTf, parseTfName } from '../objects.js';
import { confirmAndSubmitTfRequest } from '../request.js';
import { asWarning } from '../../../../api/core/warning.js';

/** Options of `drover tf release-variables`. */
export interface ReleaseVariablesOptions {
  variable?: string[];
  reason: string;
  yes?: boolean;
}

const ANSWER_SECONDS = 30;

/** Ends variables that a workspace keeps from a recovery (T14.5). */
export async function releaseVariables(
  context: CommandContext,
  text: string,
  options: ReleaseVariablesOptions,
): Promise<number> {
  const { name } = parseTfName(text, ['Workspace']);
  const { formatCommand, terminal } = context;
  const cluster = await context.openCluster();
  const read = (): Promise<Workspace> => getTf({ ...cluster, formatCommand }, 'Workspace', name);
  const chosen = selectVariables(await read(), options.variable);
  const keys = options.variable === undefined ? '' : `keys=${options.variable.join(',')} `;
  await confirmAndSubmitTfRequest(
    context,
    cluster,
    { kind: 'Workspace', name, verb: 'release-variables', text: `${keys}${oneLine(options.reason)}` },
    {
      intent: {
        question: `Release the kept variables of workspace ${name}?`,
        facts: [
          ['namespace', cluster.namespace],
          ...chosen.map(({ key, execution }) => ['variable', `${key}, from execution ${execution}`] as const),
          ['reason', options.reason],
        ],
        warnings: [
          asWarning(
            'ReleasesVariables',
            "the next run uses the workspace's own values, and may destroy what the recovery has built",
          ),
        ],
      },
      yes: options.yes === true,
    },
  );
  const isReleased = ({ status }: Workspace): boolean =>
    !(status?.keptVariables ?? []).some((one) =>
      chosen.some(({ key, run }) => key === one.key && run === one.run),
    );
  terminal.note('waiting for the bridge to release them');
  if (!isReleased(await pollUntil(read, isReleased, { timeoutMs: ANSWER_SECONDS * 1000, everyMs: 250 })))
    throw new CliError(
      `the release was not confirmed within ${ANSWER_SECONDS} s, and may still take effect`,
      {
        hints: [`check the workspace: ${formatCommand(`tf describe workspace/${name}`)}`],
      },
    );
  terminal.note(`released ${formatVariableNames(chosen)}`);
  terminal.note(`next: ${formatCommand(`tf plan ${name}`)}`);
  return EXIT.ok;
}

function selectVariables(
  { metadata: { name }, status: { keptVariables: kept = [] } = {} }: Workspace,
  keys: readonly string[] | undefined,
): typeof kept {
  if (kept.length === 0) throw new CliError(`workspace "${name}" keeps no variables`);
  const unknown = keys?.find((key) => !kept.some((one) => one.key === key));
  if (unknown !== undefined)
    throw new CliError(
      `--variable is ${JSON.stringify(unknown)}, but workspace "${name}" keeps only ${formatVariableNames(kept)}`,
    );
  return kept.filter(({ key }) => keys?.includes(key) ?? true);
}
