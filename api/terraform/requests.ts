/** Parses the annotations that carry manual requests for a run or a workspace (T1.8). */
import { RUN_REQUEST_VERBS, WORKSPACE_REQUEST_VERBS } from './annotations.js';
import { TERRAFORM_GROUP } from './kind-names.js';

/** The warnings that an approval can acknowledge. */
export const ACKNOWLEDGEMENTS = [
  'WorkspaceChanged',
  'InDoubt',
  'EmptyState',
  'CommitRemoved',
  'FilesOmitted',
  'CheckoutChanged',
  'DestroyLimit',
  'KeptVariable',
] as const;
/** One of {@link ACKNOWLEDGEMENTS}. */
export type Acknowledgement = (typeof ACKNOWLEDGEMENTS)[number];

/** A manual request. */
export type IacRequest =
  | { verb: 'approve'; digest: string; acknowledged: Acknowledgement[]; comment?: string }
  | { verb: 'reject'; digest: string; comment?: string }
  | { verb: 'override'; task: string; comment: string }
  | { verb: 'trigger'; name: string; isOn: boolean }
  | { verb: 'cancel'; interrupt: boolean }
  | { verb: 'release-variables'; keys: string[] | undefined; reason: string }
  | { verb: 'kill' | 'release' | 'resolve'; reason: string };

/** A parsed request, or a message that explains the error and the expected format. */
export type ParsedIacRequest = { kind: 'request'; request: IacRequest } | { kind: 'bad'; message: string };

/** The syntax of each verb's value. */
const SYNTAX = {
  approve: `DIGEST [ack=${ACKNOWLEDGEMENTS.join(',')}] [COMMENT], with at least 12 digits of the plan digest`,
  reject: 'DIGEST [COMMENT], with at least 12 digits of the plan digest',
  override: 'TASK COMMENT: the run task, and why the run should continue',
  trigger: "NAME=on or NAME=off, where NAME is one of the run's triggers",
  cancel: 'true, or interrupt for an apply',
  kill: 'REASON',
  release: 'REASON',
  resolve: 'REASON: what was found, and what was done about it',
  'release-variables': '[keys=NAME,NAME] REASON',
} as const satisfies Record<IacRequest['verb'], string>;

const isVerb = (verb: string): verb is IacRequest['verb'] =>
  [...RUN_REQUEST_VERBS, ...WORKSPACE_REQUEST_VERBS].some((known) => known === verb);

/** Parses the value of a request annotation. */
export function parseIacRequest(verb: string, text: string): ParsedIacRequest {
  if (!isVerb(verb)) return { kind: 'bad', message: `"${verb}" is not a known request` };
  const request = parse(verb, text.trim());
  if (request !== undefined) return { kind: 'request', request };
  const shown = JSON.stringify(text.length > 100 ? `${text.slice(0, 100)}…` : text);
  return {
    kind: 'bad',
    message: `annotation ${TERRAFORM_GROUP}/${verb} is ${shown}; expected ${SYNTAX[verb]}`,
  };
}

function parse(verb: IacRequest['verb'], text: string): IacRequest | undefined {
  switch (verb) {
    case 'approve':
      return parseApproval(text);
    case 'reject': {
      const { digest, rest } = splitDigest(text) ?? {};
      return digest === undefined ? undefined : { verb, digest, ...commentOf(rest) };
    }
    case 'override': {
      const [, task, comment] = /^(\S+)\s+(\S[^]*)$/.exec(text) ?? [];
      return task === undefined || comment === undefined ? undefined : { verb, task, comment };
    }
    case 'trigger': {
      const [, name, word] = /^(\S+)=(on|off)$/.exec(text) ?? [];
      return name === undefined ? undefined : { verb, name, isOn: word === 'on' };
    }
    case 'cancel':
      return text === 'true' || text === 'interrupt' ? { verb, interrupt: text === 'interrupt' } : undefined;
    case 'release-variables': {
      const [, keys, reason] = /^(?:keys=(\S+)\s+)?(?!keys=)(\S[^]*)$/.exec(text) ?? [];
      return reason === undefined ? undefined : { verb, keys: keys?.split(','), reason };
    }
    case 'kill':
    case 'release':
    case 'resolve':
      return text === '' ? undefined : { verb, reason: text };
  }
}

function parseApproval(text: string): IacRequest | undefined {
  const { digest, rest = '' } = splitDigest(text) ?? {};
  if (digest === undefined) return undefined;
  const [, words, comment] = /^ack=(\S*)(?:\s+([^]*))?$/.exec(rest) ?? [undefined, undefined, rest];
  const acknowledged = (words ?? '').split(',').filter((word) => word !== '');
  if (words !== undefined && acknowledged.length === 0) return undefined;
  if (!acknowledged.every(isAcknowledgement)) return undefined;
  return { verb: 'approve', digest, acknowledged, ...commentOf(comment) };
}

const isAcknowledgement = (word: string): word is Acknowledgement =>
  ACKNOWLEDGEMENTS.some((known) => known === word);

/**
 * Twelve digits are few enough for a person to compare, and enough to make a collision with another plan impractical.
 */
function splitDigest(text: string): { digest: string; rest: string } | undefined {
  const [, digest, rest = ''] = /^([0-9a-f]{12,64})(?:\s+([^]*))?$/.exec(text) ?? [];
  return digest === undefined ? undefined : { digest, rest: rest.trim() };
}

const commentOf = (comment: string | undefined): { comment?: string } =>
  comment === undefined || comment === '' ? {} : { comment };
