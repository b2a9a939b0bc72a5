/** Exchanges ServiceAccount tokens for cloud credentials, and caches those in the worker's memory (S13.7). */
import { LRUCache } from 'lru-cache';
import { createSecretRedactor } from '../../../api/core/redact.js';
import { accountUser } from '../../../api/core/service-account.js';
import { untraced } from '../../../api/core/trace-context.js';
import type { TraceRequest } from '../../../api/core/trace-context.js';
import type { Policy } from '../../../api/plan/policy.js';
import { NEEDS_SERVICE_ACCOUNT } from '../../../api/plan/validate/policy/tokens.js';
import { abortable } from '../../../kube/abortable.js';
import type { KubeClient } from '../../../kube/client.js';
import { portOf } from '../../core/addresses.js';
import type { PermanentFailure } from '../../core/attempt-failure.js';
import { policyRefused } from '../../core/attempt-failure.js';
import type { EgressPolicy } from '../../core/egress.js';
import { sendFollowingRedirects } from '../actions/http/http-send.js';
import { buildFormRequest } from '../actions/http/oauth2.js';
import type { BeginCall, CallEnd } from '../attempt/contact.js';
import { refuseAction } from '../attempt/failure.js';
import { requestAccountToken, retryLater } from './account-token.js';
import type {
  CloudAccess,
  CloudIdentity,
  CredentialSource,
  Exchange,
  Expiring,
  PlanAccount,
  TokenFailure,
} from './identity.js';

const MAX_CREDENTIALS = 1000;
/** Bounds the time for which a deleted ServiceAccount, or a revoked trust, still gives access. */
const MAX_CACHE_MS = 600_000;
const REQUEST_TIMEOUT_MS = 10_000;

interface BrokerDeps {
  /** Has the worker's identity on the management cluster. */
  kube: Pick<KubeClient, 'raw'>;
  egress: EgressPolicy;
  traceRequest?: TraceRequest | undefined;
}

/** Returns the cloud identity of a run that the caller has verified. */
export type CredentialBroker = (run: {
  plan: { namespace: string };
  serviceAccountName?: string | undefined;
}) => CloudIdentity;

interface Broker extends BrokerDeps {
  cache: LRUCache<string, Expiring>;
  pending: Map<string, Promise<unknown>>;
}

interface Order<Credentials extends Expiring> {
  key: string;
  account: PlanAccount;
  exchange: Exchange<Credentials>;
  policy: Policy;
}

export function createCredentialBroker({ kube, egress, traceRequest }: BrokerDeps): CredentialBroker {
  const cache = new LRUCache<string, Expiring>({ max: MAX_CREDENTIALS });
  const broker: Broker = { kube, egress, traceRequest, cache, pending: new Map() };
  return ({ plan: { namespace }, serviceAccountName: name }) => ({
    user: name === undefined ? 'the controller' : accountUser(namespace, name),
    open(exchange, policy) {
      if (name === undefined) return policyRefused(`${exchange.path}: ${NEEDS_SERVICE_ACCOUNT}`);
      const account = { namespace, name };
      const key = JSON.stringify([
        account,
        exchange.audience,
        exchange.url.href,
        exchange.buildForm('', account),
      ]);
      return refuseExchange(exchange, policy) ?? createSource({ key, account, exchange, policy }, broker);
    },
  });
}

export const NEEDS_WORKER = "only a worker can request a token for the plan's ServiceAccount";

/** Without a cloud identity, only `get` fails, so that the CLI can check everything else about an action. */
export function openCredentials<Credentials extends Expiring>(
  exchange: Exchange<Credentials>,
  { cloud, policy }: CloudAccess,
): CredentialSource<Credentials> | PermanentFailure {
  if (cloud !== undefined) return cloud.open(exchange, policy);
  const failure: PermanentFailure = refuseAction('TokenFailed', NEEDS_WORKER);
  return (
    refuseExchange(exchange, policy) ?? {
      key: '',
      get: () => Promise.resolve(failure),
      discard: () => undefined,
    }
  );
}

function refuseExchange(
  { path, audience, url }: Exchange<Expiring>,
  policy: Policy,
): PermanentFailure | undefined {
  const why =
    policy.refuseToken({ audience, tokenUrl: url.href }) ?? policy.refuseHost(url.hostname, portOf(url));
  return why === undefined ? undefined : policyRefused(`${path}: ${why}`);
}

const isFailure = (result: Expiring | TokenFailure): result is TokenFailure => 'kind' in result;

function createSource<Credentials extends Expiring>(
  order: Order<Credentials>,
  broker: Broker,
): CredentialSource<Credentials> {
  const { key, exchange } = order;
  let last: Credentials | undefined;
  return {
    key,
    async get(signal, beginCall) {
      // The key covers the whole request, which determines the type of its result.
      const cached = broker.cache.get(key) as Credentials | undefined;
      const isFresh = cached !== undefined && Date.now() < cached.staleAt;
      const result = isFresh ? cached : await obtainCredentials(order, broker, { signal, beginCall });
      if (isFailure(result)) return { ...result, message: `${exchange.path}: ${result.message}` };
      last = result;
      return result;
    },
    discard() {
      if (broker.cache.get(key) === last) broker.cache.delete(key);
    },
  };
}

/** Only the second request counts as a call to the token endpoint, which a silent management cluster must not implicate. */
async function obtainCredentials<Credentials extends Expiring>(
  order: Order<Credentials>,
  broker: Broker,
  { signal, beginCall }: { signal: AbortSignal | undefined; beginCall: BeginCall | undefined },
): Promise<Credentials | TokenFailure> {
  const { key, account, exchange } = order;
  const subject = { ...account, audience: exchange.audience };
  const issuing = shareRequest(broker, `issue ${key}`, (limit) =>
    requestAccountToken(broker.kube, subject, limit),
  );
  const issued = await abortable(issuing, signal);
  if ('kind' in issued) return issued;
  const endCall = beginCall?.({ kind: 'Host', name: exchange.url.host });
  let end: CallEnd = { kind: 'abandoned' };
  try {
    const sending = shareRequest(broker, `exchange ${key}`, (limit) =>
      exchangeToken(order, issued.token, broker, limit),
    );
    const result = await abortable(sending, signal);
    // An answer of the token endpoint is no evidence that the action's own host is up.
    end =
      isFailure(result) && result.kind === 'retry'
        ? { kind: 'failed', cause: result.message }
        : { kind: 'cached' };
    return result;
  } finally {
    endCall?.(end);
  }
}

/** Concurrent actions share one request, so it has a time limit of its own. */
function shareRequest<T>(
  { pending }: Broker,
  key: string,
  send: (limit: AbortSignal) => Promise<T>,
): Promise<T> {
  const running = pending.get(key) as Promise<T> | undefined;
  const request = running ?? send(AbortSignal.timeout(REQUEST_TIMEOUT_MS)).finally(() => pending.delete(key));
  pending.set(key, request);
  return request;
}

async function exchangeToken<Credentials extends Expiring>(
  { key, account, exchange, policy }: Order<Credentials>,
  token: string,
  { egress, traceRequest = untraced, cache }: Broker,
  signal: AbortSignal,
): Promise<Credentials | TokenFailure> {
  const { add, redact } = createSecretRedactor();
  add(token);
  // An action's TLS settings or a redirect could divert the token from the endpoint that the administrator listed.
  const request = {
    ...buildFormRequest(exchange.url, exchange.accept),
    body: new URLSearchParams(exchange.buildForm(token, account)).toString(),
  };
  // Drills and real runs share credentials, so the request has no header that marks a drill.
  const sender = { policy: { ...policy, headers: {} }, signal, beforeEffect: () => undefined };
  const sent = await sendFollowingRedirects({ request, redact, isSuccess: () => true }, sender, {
    egress,
    traceRequest,
  });
  if (sent.kind !== 'answered') {
    const message = `cannot exchange the ServiceAccount token: ${sent.message}`;
    return sent.kind === 'failed'
      ? { kind: 'failed', reason: sent.reason, message, effect: 'None' }
      : retryLater(message);
  }
  const result = exchange.readResponse(sent, redact);
  if (isFailure(result)) return result;
  const credentials = { ...result, staleAt: Math.min(result.staleAt, Date.now() + MAX_CACHE_MS) };
  cache.set(key, credentials);
  return credentials;
}
