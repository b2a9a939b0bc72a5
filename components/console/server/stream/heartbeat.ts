/** A watch on a frozen API server looks like one without news, so each stream also asks whether it answers (O10.6). */
import { setTimeout as sleep } from 'node:timers/promises';
import { isRetryable, KubeError } from '../../../../kube/error.js';
import type { Transport } from '../../../../kube/transport.js';
import { PING_MS } from '../../protocol.js';

/** With the interval, this stays below the silence after which a page blames its own connection. */
const TIMEOUT_MS = 6000;

/** Yields undefined for each answer, and otherwise the cause, until the signal aborts. */
export async function* listenToApiServer(
  api: Transport,
  signal: AbortSignal,
): AsyncGenerator<string | undefined> {
  while (await sleep(PING_MS, true, { signal }).catch(() => false))
    yield api
      .json({ method: 'GET', path: '/version', once: true, signal: AbortSignal.timeout(TIMEOUT_MS) })
      .then(() => undefined, describeSilence);
}

/** A refusal is an answer too. */
function describeSilence(error: unknown): string | undefined {
  if (!(error instanceof KubeError)) return 'The API server does not answer.';
  return isRetryable(error) && error.code !== 429 ? error.message : undefined;
}
