/** Parses the JSON lines that `plan -json` and `apply -json` write (T4.4). */
import { isObject, parseJson, textOf } from '../../core/json.js';
import type { Redactor } from '../../core/redact.js';
import type { Diagnostic, ResourceMove } from '../operation/result.js';
import { redactAddress } from '../plans/facts.js';
import { instanceKey } from '../state/state.js';

/** A relevant line. Other line types and non-JSON text are only for human readers. */
export type StreamEvent =
  | { type: 'move'; move: ResourceMove; key: string }
  | { type: 'diagnostic'; diagnostic: Diagnostic };

/** The maximum length of a summary or detail, in characters. */
const MAX_TEXT = 2000;

const STATUS = {
  apply_start: 'applying',
  apply_complete: 'completed',
  apply_errored: 'failed',
} as const;

/**
 * Parses a line, or returns undefined if it is irrelevant. Resources are identified by `hook.resource`, never by the
 * human-readable text.
 */
export function readStreamLine(line: string, redact: Redactor): StreamEvent | undefined {
  // Filter before parsing: most lines are irrelevant, and a line can be megabytes long.
  if (!/"type":\s?"(apply_(start|complete|errored)|diagnostic)"/.test(line)) return undefined;
  const value = parseJson(line);
  if (!isObject(value)) return undefined;
  if (value.type === 'diagnostic') {
    const diagnostic = readDiagnostic(value.diagnostic, redact);
    return diagnostic === undefined ? undefined : { type: 'diagnostic', diagnostic };
  }
  const status = STATUS[value.type as keyof typeof STATUS];
  return status === undefined || !isObject(value.hook) ? undefined : readMove(value.hook, status, redact);
}

function readMove(
  hook: Record<string, unknown>,
  status: ResourceMove['status'],
  redact: Redactor,
): StreamEvent | undefined {
  const { resource, action, id_value: id } = hook;
  // Ignore the data source reads during an apply, which change nothing.
  if (!isObject(resource) || !isAction(action) || typeof resource.addr !== 'string') return undefined;
  const index = resource.resource_key;
  return {
    type: 'move',
    move: {
      address: redactAddress(resource.addr, redact),
      action,
      status,
      ...(typeof id === 'string' && { id: truncate(id) }),
    },
    key: instanceKey({
      module: textOf(resource.module),
      type: textOf(resource.resource_type),
      name: textOf(resource.resource_name),
      ...((typeof index === 'string' || typeof index === 'number') && { index }),
    }),
  };
}

const isAction = (action: unknown): action is ResourceMove['action'] =>
  action === 'create' || action === 'update' || action === 'delete';

const truncate = (text: string): string => (text.length > MAX_TEXT ? `${text.slice(0, MAX_TEXT)}…` : text);

function readDiagnostic(value: unknown, redact: Redactor): Diagnostic | undefined {
  if (!isObject(value) || (value.severity !== 'error' && value.severity !== 'warning')) return undefined;
  const { severity, summary, detail, address, range } = value;
  const start = isObject(range) && isObject(range.start) ? range.start : {};
  return {
    severity,
    summary: truncate(textOf(summary)),
    ...(typeof detail === 'string' && detail !== '' && { detail: truncate(detail) }),
    ...(isObject(range) && typeof range.filename === 'string' && { file: range.filename }),
    ...(typeof start.line === 'number' && { line: start.line }),
    ...(typeof address === 'string' && address !== '' && { address: redactAddress(address, redact) }),
  };
}
