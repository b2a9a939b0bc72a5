import type { DeliveryAttempt, DeliveryLog } from '../../../../api/terraform/deliveries.js';
import { RUNS_PATH } from '../../../../api/terraform/run-pin.js';
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import type { CommandContext } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import { getTf, parseTfName } from '../objects.js';
import { resolveLogAccess, type ServerOptions } from '../server/access.js';
import { createTfServerClient, requireServerSuccess } from '../server/client.js';

export interface DeliveriesOptions extends ServerOptions {
  log?: boolean;
  output?: OutputFormat;
}

/** Lists the notification deliveries of a run. */
export async function listRunDeliveries(
  context: CommandContext,
  text: string,
  options: DeliveriesOptions,
): Promise<number> {
  const { terminal, formatCommand } = context;
  const { name } = parseTfName(text, ['TerraformRun']);
  const cluster = await context.openCluster();
  const run = await getTf({ ...cluster, formatCommand }, 'TerraformRun', name);
  const all = run.status?.notifications ?? [];
  if (options.log === true) {
    const client = createTfServerClient(await resolveLogAccess(context, cluster, options));
    try {
      const response = await client.request('GET', `${RUNS_PATH}/${run.metadata.uid}/deliveries`);
      await printLog(context, requireServerSuccess(response).body as unknown as DeliveryLog, options.output);
    } finally {
      await client.close();
    }
  } else if (options.output !== undefined) await printValue(terminal, all, options.output);
  else if (all.length === 0) terminal.note(`no notifications were sent for run ${name}`);
  else for (const line of deliveryLines(run, context.now())) terminal.out(line);
  return EXIT.ok;
}

async function printLog(
  { terminal }: CommandContext,
  log: DeliveryLog,
  format: OutputFormat | undefined,
): Promise<void> {
  if (format !== undefined) return printValue(terminal, log, format);
  if (log.leftOut > 0) terminal.note(`${log.leftOut} earlier attempts are no longer stored`);
  if (log.attempts.length === 0) terminal.note('the log has no attempts');
  else
    terminal.out(log.attempts.map((attempt) => attemptLines(attempt).map(oneLine).join('\n')).join('\n\n'));
}

const attemptLines = ({
  at,
  event,
  target,
  attempt,
  error = 'delivered',
  request,
  response,
}: DeliveryAttempt): string[] => [
  `${at} ${event} to ${target}, attempt ${attempt}: ${error}`,
  ...(request === undefined
    ? []
    : [request.url, ...Object.entries(request.headers).map((header) => header.join(': ')), request.body].map(
        (line) => `> ${line}`,
      )),
  ...(response === undefined ? [] : [['<', response.status, response.body].filter(Boolean).join(' ')]),
];

/** Renders the run's notification deliveries. */
function deliveryLines({ status }: Pick<TerraformRun, 'status'>, now: number): string[] {
  const rows = (status?.notifications ?? []).map((delivery) => [
    oneLine(delivery.name),
    delivery.event,
    delivery.status,
    delivery.responseStatusCode === undefined ? '' : String(delivery.responseStatusCode),
    String(delivery.retryCount ?? 0),
    age(delivery.completedAt, now),
    oneLine(delivery.errorMessage ?? ''),
  ]);
  return rows.length === 0
    ? []
    : renderTextTable(['TARGET', 'EVENT', 'STATUS', 'ANSWER', 'RETRIES', 'AGE', ''], rows);
}
