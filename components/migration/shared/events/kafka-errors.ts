/** The Kafka client reports every failure as "failed 3 times". This finds the cause below that, and its fix (M9.11). */

/** A failure of Kafka, with a message for the operator. */
export class KafkaFailure extends Error {
  override readonly name = 'KafkaFailure';
}

interface NestedError extends Error {
  code?: unknown;
  /** The name of an error code of the Kafka protocol. */
  apiId?: unknown;
  errors?: unknown[];
}

function flattenErrors(error: unknown): NestedError[] {
  if (!(error instanceof Error)) return [];
  const { errors = [], cause } = error as NestedError;
  return [error, ...[...errors, cause].flatMap(flattenErrors)];
}

/** Matched against the codes and the message of each nested error. The first entry that matches any of them applies. */
const DIAGNOSES: { matches: RegExp; cause: string; fix: string }[] = [
  {
    matches: /ERR_TLS_CERT_ALTNAME_INVALID/,
    cause: "the broker's certificate is for another host",
    fix: "set brokers to the host name of the broker's listener or Route",
  },
  {
    matches: /SELF_SIGNED|UNABLE_TO_(GET|VERIFY)|CERT_(SIGNATURE|UNTRUSTED|HAS_EXPIRED|NOT_YET)/,
    cause: "the broker's certificate is not trusted",
    fix: "set tls.ca to the CA of the Kafka cluster, and brokers to the host name of the broker's listener or Route",
  },
  {
    matches: /ALERT_\w*(CERTIFICATE|UNKNOWN_CA)/,
    cause: 'the broker rejected the client certificate',
    fix: 'set tls.cert and tls.key to the current certificate of the Kafka user',
  },
  {
    matches: /SASL|PLT_KFK_AUTHENTICATION/,
    cause: 'the broker rejected the login',
    fix: 'correct sasl.mechanism, sasl.username and sasl.password',
  },
  {
    matches: /AUTHORIZATION_FAILED/,
    cause: 'the broker denied access',
    fix: 'grant the Kafka user the ACLs under "Hub migration over CloudEvents" in the Drover manual',
  },
  {
    matches: /UNKNOWN_TOPIC|Unknown topic/,
    cause: 'a topic does not exist',
    fix: 'create it, or correct topics',
  },
  {
    matches: /ERR_O?SSL|TLS handshake/,
    cause: 'the TLS handshake failed',
    fix: 'check that the port is a TLS listener, and the files in tls',
  },
  // In TLS 1.3, a broker rejects a client certificate after the handshake, and the client often misses the alert.
  {
    matches: /Connection closed|ECONNRESET|EPIPE/,
    cause: 'the broker closed the connection',
    fix: 'unless it is restarting, check that tls.cert and tls.key are the current certificate of the Kafka user, and that tls and sasl match its listener',
  },
];

const OTHERWISE = {
  cause: 'the broker did not answer',
  fix: 'check that it is running and reachable, and that brokers, tls and sasl match its listener',
};

/** Returns an error whose message names the brokers, the cause and the fix. */
export function explainKafkaError(error: unknown, brokers: readonly string[]): KafkaFailure {
  if (error instanceof KafkaFailure) return error;
  const nested = flattenErrors(error);
  const findMatch = (pattern: RegExp): NestedError | undefined =>
    nested.findLast(({ code, apiId, message }) => pattern.test([code, apiId, message].join(' ')));
  const diagnosis = DIAGNOSES.find(({ matches }) => findMatch(matches) !== undefined);
  const { cause, fix } = diagnosis ?? OTHERWISE;
  const detail = (diagnosis === undefined ? nested.at(-1) : findMatch(diagnosis.matches))?.message.trim();
  return new KafkaFailure(
    `Kafka at ${brokers.join(', ')}: ${cause} (${detail ?? String(error)}); ${fix} (see --kafka-config)`,
    { cause: error },
  );
}

/** Whether the broker's ACLs caused the error. */
export const isKafkaDenial = (error: unknown): boolean =>
  flattenErrors(error).some(({ apiId }) => String(apiId).endsWith('AUTHORIZATION_FAILED'));
