/** Reads the body of Alertmanager's webhook, version 4, and of Grafana's, version 1. These are pure functions. */
import { z } from 'zod';
import { childPath, error, formatFieldValue, readField } from '../../../api/core/schemas/fields.js';
import type { Parsed } from '../../../api/core/schemas/fields.js';
import { isObject, parseJson } from '../../../api/core/json.js';
import type { Problem } from '../../../api/core/problem.js';
import { sha256 } from '../../../api/core/sha256.js';
import { cutText, printable } from '../../../api/core/text.js';
import type { TriggerAlarm } from '../../../api/plan/schema/trigger.js';
import type { Parameter } from '../../../api/plan/types.js';

const alertSchema = z.object({
  status: z.enum(['firing', 'resolved']),
  labels: z.record(z.string(), z.string()),
  startsAt: z.iso.datetime({ offset: true }),
});

/** Only the fields that are read. In particular, an alert's annotations are never used. */
const alertGroupSchema = z.object({
  version: z.enum(['4', '1']),
  groupKey: z.string().min(1),
  status: z.enum(['firing', 'resolved']),
  truncatedAlerts: z.int().min(0).optional(),
  alerts: z.array(alertSchema).min(1),
});
export type AlertGroup = z.infer<typeof alertGroupSchema>;

/** An alert that has all of a trigger's labels. */
export interface MatchingAlert extends z.infer<typeof alertSchema> {
  /** Its position in the body, for messages. */
  index: number;
  startMs: number;
  /** A hash of its labels, which identify an alert. */
  id: string;
}

export interface UsableAlert extends MatchingAlert {
  params: Parameter[];
  /** A hash of the parameters. Alerts with the same one share a proposal. */
  subject: string;
}

const KEY_DIGITS = 12;
const MAX_VALUE_LENGTH = 1024;
const MAX_QUOTED_LABELS = 300;

export function parseAlertGroup(body: string): Parsed<AlertGroup> {
  const value = parseJson(body);
  if (isObject(value) && (value.version === '4' || value.version === '1'))
    return readField(alertGroupSchema, value, 'body');
  // The other fields of another version mean nothing here, so their problems are not listed.
  const problem = isObject(value)
    ? error(
        'body.version',
        'InvalidField',
        `is ${formatFieldValue(value.version)}; must be "4" (Alertmanager) or "1" (Grafana)`,
      )
    : error(
        'body',
        'InvalidField',
        `is ${formatFieldValue(body)} (${body.length} characters); must be a complete JSON object`,
      );
  return { ok: false, problems: [problem] };
}

/** Lists the alerts that have all of the trigger's labels, oldest first. */
export function listMatchingAlerts({ alerts }: AlertGroup, { matchLabels }: TriggerAlarm): MatchingAlert[] {
  const wanted = Object.entries(matchLabels);
  return alerts
    .map((alert, index) => ({
      ...alert,
      index,
      id: hashPairs(Object.entries(alert.labels)),
      startMs: Date.parse(alert.startsAt),
    }))
    .filter(({ labels }) => wanted.every(([name, value]) => labels[name] === value))
    .sort((a, b) => a.startMs - b.startMs);
}

export const shortHash = (text: string): string => sha256(text).slice(0, KEY_DIGITS);

const hashPairs = (pairs: readonly (readonly unknown[])[]): string =>
  shortHash(
    pairs
      .map((pair) => JSON.stringify(pair))
      .sort()
      .join(),
  );

export const alertGroupKey = ({ groupKey }: AlertGroup): string => shortHash(groupKey);

/** The key under which release 0.2.0 proposed an alert. */
export const releasedAlertKey = ({ groupKey }: AlertGroup, { startMs }: MatchingAlert): string =>
  shortHash(`${startMs} ${groupKey}`);

export function describeLabels({ labels }: MatchingAlert): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
  return cutText(printable(pairs.join(', ')), MAX_QUOTED_LABELS, '…');
}

/** Describes an alert for the approvers. */
export const describeAlert = (alert: MatchingAlert): string =>
  `alert {${describeLabels(alert)}}, firing since ${alert.startsAt}`;

/** Derives the parameters of each firing alert. An alert with a problem does not affect the others. */
export function readUsableAlerts(
  matching: readonly MatchingAlert[],
  alarm: TriggerAlarm,
): { usable: UsableAlert[]; problems: Problem[] } {
  const usable: UsableAlert[] = [];
  const problems: Problem[] = [];
  for (const alert of matching.filter(({ status }) => status === 'firing')) {
    const copied = copyAlertParameters(alert, alarm);
    if (copied.ok)
      usable.push({
        ...alert,
        params: copied.value,
        subject: hashPairs(copied.value.map(({ name, value }) => [name, value])),
      });
    else problems.push(...copied.problems);
  }
  return { usable, problems };
}

/** Copies an alert's labels into the parameters that the trigger lists in `paramsFrom`. */
function copyAlertParameters(alert: MatchingAlert, { paramsFrom = [] }: TriggerAlarm): Parsed<Parameter[]> {
  const problems: Problem[] = [];
  const params = paramsFrom.map(({ name, label }) => {
    const value = Object.hasOwn(alert.labels, label) ? alert.labels[label] : undefined;
    const rule = findBrokenRule(value);
    if (rule !== undefined) {
      const message = `is ${formatFieldValue(value)}; it sets parameter "${name}", so it ${rule}`;
      problems.push(error(childPath(`body.alerts[${alert.index}].labels`, label), 'InvalidField', message));
    }
    return { name, value };
  });
  return problems.length === 0 ? { ok: true, value: params } : { ok: false, problems };
}

function findBrokenRule(value: string | undefined): string | undefined {
  if (value === undefined || value === '') return 'must have a value';
  if (value.length > MAX_VALUE_LENGTH) return `must have at most ${MAX_VALUE_LENGTH} characters`;
  // Values are never expanded, but such a label comes from a broken template in the alerting rule.
  if (/\{\{|\$\(/.test(value)) return 'must be a plain value without "{{" or "$("';
  // The approvers must see exactly the value that the run gets.
  return /[\p{Cc}\p{Cf}]/u.test(value) ? 'must not contain control characters' : undefined;
}
