/** The readable plan and the log of a Terraform run, from drover-server, which authorizes the user itself (O10.12). */
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage } from '../../../../api/core/errors.js';
import { createLogReader, parseEngineLine, type LogPart } from '../../../../api/terraform/engine/log.js';
import { TERRAFORM_GROUP } from '../../../../api/terraform/kind-names.js';
import { escapeControls } from '../../../../api/terraform/plans/text.js';
import { isTerminalRunPhase } from '../../../../api/terraform/run-ends.js';
import { RUNS_PATH } from '../../../../api/terraform/run-pin.js';
import type { TerraformRun } from '../../../../api/terraform/schema/run.js';
import {
  openServerRequests,
  ServerRefused,
  ServerUnavailable,
} from '../../../../runtime/terraform/server-requests.js';
import type { LogLine, LogState, PlanTextState, TopicMessage } from '../../protocol.js';
import { followObject } from '../cluster/follow.js';
import { HttpError, notFound } from '../http.js';
import type { TopicRequest, TopicSource } from '../stream/source.js';

const POLL_MS = 1000;
const RETRY_MS = 3000;
const UNAVAILABLE = 'StateServerUnavailable';
const MAX_RESPONSE_BYTES = 64 * 1024 * 1024;

interface StateServer {
  /** Returns undefined if the server has nothing at this path. */
  read: (path: string) => Promise<Buffer | undefined>;
  identity: string | undefined;
  close: () => void;
}

/** @param command the `drover tf` command that shows the same, for a user whom the console cannot serve */
async function openStateServer(
  { user, topic, location }: TopicRequest,
  command: string,
): Promise<StateServer> {
  if (topic.group !== TERRAFORM_GROUP || location.kind.kind !== 'TerraformRun')
    throw notFound('Only a Terraform run has a plan and a log.');
  const refuse = (cause: string, reason = 'NoStateServerAccess'): HttpError =>
    new HttpError(403, reason, `${cause}. Run: drover tf ${command} ${topic.name} -n ${topic.namespace}`);
  if (user.stateServer === undefined)
    throw refuse("The console has no --iac-server-url, which the chart's value server.logApiTokens sets");
  const { url, ca, token, identity } = await user
    .stateServer(user.session.credential, user.api)
    .catch((error: unknown) => {
      throw refuse(`The console has no token for drover-server: ${errorMessage(error)}`);
    });
  const requests = await openServerRequests({
    server: { url, ca },
    token: { kind: 'text', text: token },
    path: '/',
    digestHeader: '',
  });
  const read: StateServer['read'] = (path) =>
    requests.bytes(path, MAX_RESPONSE_BYTES).catch((error: unknown) => {
      if (error instanceof ServerUnavailable)
        throw refuse(`drover-server is unavailable: ${error.message}`, UNAVAILABLE);
      if (!(error instanceof ServerRefused)) throw error;
      if (error.status === 404) return undefined;
      const hint =
        error.status === 401 && identity === undefined
          ? ' (it accepts your token only with --log-api-tokens)'
          : '';
      throw refuse(`drover-server refused the request${hint}: ${error.message}`);
    });
  return { read, identity, close: () => requests.close() };
}

/** Repeats a topic until drover-server is back. The rest of the page stays live meanwhile, so that the run can be cancelled. */
export const whileUnavailable = (source: TopicSource): TopicSource =>
  async function* (request) {
    for (; ; await sleep(RETRY_MS, undefined, { signal: request.signal })) {
      try {
        yield* source(request);
        return;
      } catch (error) {
        if (!(error instanceof HttpError) || error.reason !== UNAVAILABLE) throw error;
        yield { type: 'refused', problem: { reason: error.reason, message: error.message } };
      }
    }
  };

export async function* streamPlanText(request: TopicRequest): AsyncGenerator<TopicMessage<PlanTextState>> {
  const { user, topic, location, signal } = request;
  const { read, identity, close } = await openStateServer(request, 'show');
  try {
    let sent: string | undefined;
    for await (const change of followObject<TerraformRun>(
      user.api,
      location.collection,
      topic.name,
      signal,
    )) {
      const run = change.kind === 'all' ? change.items[0] : change.kind === 'set' ? change.item : undefined;
      const digest = run?.status?.planDigest ?? '';
      if (run === undefined || digest === sent) continue;
      sent = digest;
      const bytes = digest === '' ? undefined : await read(`${RUNS_PATH}/${run.metadata.uid}/plan-text`);
      const plan = bytes && { digest, text: escapeControls(bytes.toString()).replace(/^\n+/, '').trimEnd() };
      yield { type: 'snapshot', state: { plan, identity } };
    }
  } finally {
    close();
  }
}

export async function* streamLog(request: TopicRequest): AsyncGenerator<TopicMessage<LogState>> {
  const { user, topic, location, signal } = request;
  const { read, identity, close } = await openStateServer(request, 'logs');
  const readRun = (): Promise<TerraformRun> =>
    user.api.json({ method: 'GET', path: `${location.collection}/${topic.name}`, signal });
  try {
    let run = await readRun();
    const reader = createLogReader(read, run.metadata.uid ?? '');
    const readLines = async (): Promise<LogLine[]> =>
      (await reader.read(isTerminalRunPhase(run.status?.phase))).flatMap(toLines);
    yield { type: 'snapshot', state: { lines: await readLines(), identity } };
    while (!isTerminalRunPhase(run.status?.phase)) {
      await sleep(POLL_MS, undefined, { signal });
      run = await readRun();
      const operations = (await readLines()).map((value) => ({
        op: 'add' as const,
        path: '/lines/-',
        value,
      }));
      if (operations.length > 0) yield { type: 'patch', operations };
    }
  } finally {
    close();
  }
}

const toLines = ({ operation, lines }: LogPart): LogLine[] =>
  lines.flatMap((line) => {
    const parsed = parseEngineLine(line);
    if (parsed === undefined) return [];
    const text = [parsed.summary, parsed.location && `(${parsed.location})`].filter(Boolean).join(' ');
    const texts = [text, ...(parsed.detail?.split('\n') ?? [])];
    return texts.map((each) => ({ operation, level: parsed.level, text: escapeControls(each) }));
  });
