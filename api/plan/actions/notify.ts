import { z } from 'zod';
import { headerFromSchema, secretKeySchema } from '../schema/actions/secret-key.js';
import type { Problem } from '../../core/problem.js';
import type { StepFields } from '../schema/actions/step-fields.js';
import { findPlaceholders } from '../template/placeholders.js';
import { renderString } from '../template/render.js';
import { SECRET_NAME } from '../template/secret-names.js';
import { error, formatFieldValue, warning } from '../../core/schemas/fields.js';
import { checkHeaderNames, checkUrl, checkTlsVerification, checkUrlPolicy } from '../validate/requests.js';
import { isTemplated, tryRenderSample } from '../validate/sample.js';
import type { ActionDescriptor } from './descriptor.js';

const CHAT_TYPES = ['Slack', 'Lark', 'WeCom', 'DingTalk', 'Teams'] as const;
const HTTP_TYPES = ['Webhook', 'CloudEvents', ...CHAT_TYPES, 'PagerDuty'] as const;
const NOTIFY_TYPES = [...HTTP_TYPES, 'Email'] as const;

/** The webhook URL of a chat is a credential: it grants permission to post. */
export const isChatType = (type: string): boolean => CHAT_TYPES.some((chat) => chat === type);

const pagerDutySchema = z
  .object({
    routingKeySecretRef: secretKeySchema.describe('The integration key of an Events API v2 integration.'),
    severity: z
      .enum(['critical', 'error', 'warning', 'info'])
      .optional()
      .describe('Severity of the alert (default critical).'),
  })
  .describe('An alert in PagerDuty.');

const emailSchema = z
  .object({
    host: z.string().min(1).max(253).describe('Host of the SMTP server.'),
    port: z
      .int()
      .min(1)
      .max(65535)
      .optional()
      .describe('Port of the SMTP server (default 465 with TLS, 587 with StartTLS, 25 with None).'),
    security: z
      .enum(['TLS', 'StartTLS', 'None'])
      .optional()
      .describe('Connection encryption (default StartTLS, which is enforced).'),
    from: z.string().min(1).max(320).describe('Sender address.'),
    to: z.array(z.string().min(1).max(320)).min(1).max(50).describe('Recipient addresses.'),
    credentialsSecretRef: z
      .object({
        name: z.string().min(1).max(253).describe("Name of the Secret, in the plan's namespace."),
      })
      .optional()
      .describe('Secret with the keys username and password. Omit for no login.'),
  })
  .describe('An email sent over SMTP.');

const notifyActionSchema = z
  .object({
    type: z.enum(NOTIFY_TYPES).describe('The service or format. Slack also covers compatible services.'),
    url: z
      .string()
      .min(1)
      .max(8192)
      .optional()
      .describe('Destination URL (except Email). Placeholders in the path and query are percent-encoded.'),
    urlFrom: z
      .object({ secretKeyRef: secretKeySchema })
      .optional()
      .describe('Reads url from a Secret. Chat webhook URLs are credentials.'),
    headersFrom: z
      .array(headerFromSchema)
      .max(64)
      .optional()
      .describe('Webhook and CloudEvents: headers whose values come from Secrets.'),
    signingSecretRef: secretKeySchema
      .optional()
      .describe('Lark and DingTalk: the secret that signs the message.'),
    pagerDuty: pagerDutySchema.optional().describe('Routing key and severity (type PagerDuty).'),
    email: emailSchema.optional().describe('Server and addresses (type Email).'),
    subject: z
      .string()
      .max(1024)
      .optional()
      .describe('Subject of the email, event, card or alert (default: plan and execution).'),
    template: z
      .string()
      .max(16384)
      .optional()
      .describe('Message text. May contain placeholders (default: a summary of the run).'),
    insecureSkipVerify: z
      .boolean()
      .optional()
      .describe('Skips verification of the server certificate (default false).'),
    required: z
      .boolean()
      .optional()
      .describe(
        'Whether a failed delivery fails the action (default false: it is Skipped with reason NotDelivered and the run continues).',
      ),
  })
  .describe('A message to people or systems.');
/** Notify action (not in bcs-drplan-controller). */
export type NotifyAction = z.infer<typeof notifyActionSchema>;

/**
 * Notify: sends a message. The timeout is short and delivery is optional, so that a chat server cannot block a
 * failover.
 */
export const notify = {
  field: 'notify',
  schema: notifyActionSchema,
  title: 'The message (type Notify).',
  preflight: 'inspect',
  timeoutMs: 15_000,
  check: checkNotify,
  changesNothing: () => true,
  isOptional: ({ required }) => required !== true,
  refusals: ({ url }, policy) => checkUrlPolicy(url, policy, 'notify.url'),
  carriesSecret: ({ type, url }) => url !== undefined && isChatType(type),
  summary: ({ type }) => `by ${type}`,
} as const satisfies ActionDescriptor<NotifyAction>;

/** An email address with an optional display name: `Ops <ops@example.org>`. */
const ADDRESS = /^(?:[^<>\r\n,;]*<[^\s<>@,;]+@[^\s<>@,;]+>|[^\s<>@,;]+@[^\s<>@,;]+)$/;

/** Fields that apply only to some notification types. */
const TYPE_SPECIFIC_FIELDS = {
  url: HTTP_TYPES,
  urlFrom: HTTP_TYPES,
  headersFrom: ['Webhook', 'CloudEvents'],
  signingSecretRef: ['Lark', 'DingTalk'],
  pagerDuty: ['PagerDuty'],
  email: ['Email'],
} as const satisfies Partial<Record<keyof NotifyAction, readonly NotifyAction['type'][]>>;

/** Validates the destination and checks that the message includes no secret parameter. */
function checkNotify(block: NotifyAction, _: StepFields, path: string): Problem[] {
  const { type } = block;
  const problems = Object.entries(TYPE_SPECIFIC_FIELDS).flatMap(([field, types]) =>
    block[field as keyof typeof TYPE_SPECIFIC_FIELDS] === undefined ||
    (types as readonly string[]).includes(type)
      ? []
      : [
          error(
            `${path}.${field}`,
            'InvalidField',
            `applies only to type ${types.join(', ')}, not ${type}; remove it`,
          ),
        ],
  );
  problems.push(...checkTlsVerification(block, path));
  for (const field of ['subject', 'template'] as const) {
    problems.push(...checkText(block[field], `${path}.${field}`));
  }
  if (type === 'PagerDuty' && block.pagerDuty === undefined)
    problems.push(
      error(`${path}.pagerDuty`, 'InvalidField', 'is missing; type PagerDuty needs routingKeySecretRef'),
    );
  return [...problems, ...(type === 'Email' ? checkEmail(block, path) : checkDestination(block, path))];
}

function checkText(text: string | undefined, path: string): Problem[] {
  if (text === undefined) return [];
  const sample = tryRenderSample(path, [text], (scope) => renderString(text, scope));
  const problems = 'problems' in sample ? sample.problems : [];
  for (const { reference } of findPlaceholders(text).placeholders) {
    if (reference.kind !== 'param' || !SECRET_NAME.test(reference.name)) continue;
    problems.push(
      error(
        path,
        'SecretInNotification',
        `includes parameter "${reference.name}", whose name suggests a secret; remove it from the message or rename it`,
      ),
    );
  }
  return problems;
}

function checkDestination(block: NotifyAction, path: string): Problem[] {
  const { type, url, urlFrom } = block;
  if ((url === undefined) === (urlFrom === undefined)) {
    const found = url === undefined ? 'neither' : 'both';
    return [error(path, 'InvalidField', `has ${found} of url and urlFrom; set exactly one`)];
  }
  const problems = checkHeaderNames(block.headersFrom ?? [], `${path}.headersFrom`);
  if (url === undefined) return problems;
  problems.push(...checkUrl(url, `${path}.url`));
  if (isChatType(type)) {
    problems.push(
      warning(
        `${path}.url`,
        'SecretInSpec',
        `anyone who knows a ${type} webhook URL can post to it; store it in a Secret and use urlFrom`,
      ),
    );
  }
  return problems;
}

function checkEmail({ email, insecureSkipVerify }: NotifyAction, path: string): Problem[] {
  if (email === undefined) {
    return [error(`${path}.email`, 'InvalidField', 'is missing; type Email needs host, from and to')];
  }
  const problems: Problem[] = [];
  for (const [where, address] of [
    [`${path}.email.from`, email.from] as const,
    ...email.to.map((to, index) => [`${path}.email.to[${index}]`, to] as const),
  ]) {
    if (isTemplated(address) || ADDRESS.test(address)) continue;
    problems.push(
      error(
        where,
        'InvalidField',
        `is ${formatFieldValue(address)}; must be an address such as ops@example.org`,
      ),
    );
  }
  if (email.security === 'None') {
    problems.push(
      email.credentialsSecretRef === undefined
        ? warning(
            `${path}.email.security`,
            'InsecureTransport',
            'is None: the message can be read and modified in transit',
          )
        : error(
            `${path}.email.security`,
            'InvalidField',
            'is None, so the password would be sent in plain text; use TLS or StartTLS',
          ),
    );
  }
  if (insecureSkipVerify === true && email.security === 'None') {
    problems.push(warning(`${path}.insecureSkipVerify`, 'IgnoredField', 'has no effect without TLS'));
  }
  return problems;
}
