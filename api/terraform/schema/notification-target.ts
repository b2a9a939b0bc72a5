import { z } from 'zod';
import { cel } from '../../core/schema.js';
import type { KubernetesObject } from '../../core/schema.js';
import { DEFAULT_EVENTS, EVENTS, httpUrl, keyReference, objectName } from './common.js';
import type { readyStatusSchema } from './run-task.js';

export const NOTIFICATION_TYPES = [
  'webhook',
  'lark_robot',
  'wecom_robot',
  'dingtalk_robot',
  'teams',
  'pagerduty',
  'slack',
  'email',
] as const;

const address = z
  .string()
  .max(320)
  .regex(/^[^\r\n]+@[^\r\n]+$/, 'must be an email address');

export const targetEmailSchema = z
  .object({
    host: z.string().min(1).max(253).describe('Host name of the SMTP server.'),
    port: z
      .int()
      .min(1)
      .max(65_535)
      .optional()
      .describe('Its port (default 587, or 465 for TLS and 25 for None).'),
    security: z
      .enum(['TLS', 'StartTLS', 'None'])
      .optional()
      .describe('How the connection is encrypted (default StartTLS).'),
    from: address.describe('The sender.'),
    to: z.array(address).min(1).max(50).describe('The recipients.'),
    credentialsSecretRef: z
      .object({ name: objectName('Name of the Secret.') })
      .optional()
      .describe('A Secret with the keys username and password.'),
  })
  .meta(
    cel({
      rule: "!has(self.credentialsSecretRef) || !has(self.security) || self.security != 'None'",
      message: 'credentials need the security TLS or StartTLS',
    }),
  )
  .describe('Where a target of type email sends its messages.');

export const notificationTargetSpecSchema = z
  .object({
    notificationType: z
      .enum(NOTIFICATION_TYPES)
      .describe('webhook for JSON over HTTP, or the chat or paging service. lark_robot also covers Feishu.'),
    endpointUrl: httpUrl(
      'URL that receives notifications. Mutually exclusive with endpointUrlFrom.',
    ).optional(),
    endpointUrlFrom: keyReference(
      'Secret key that holds the URL, for URLs that are themselves credentials.',
    ).optional(),
    secretRef: keyReference(
      'Secret key that signs notifications for webhook, lark_robot and dingtalk_robot, or the routing key for pagerduty.',
    ).optional(),
    email: targetEmailSchema.optional(),
    serviceAccountName: objectName(
      'Service account that reads the Secrets for the URL and the signing key.',
    ).optional(),
    customHeaders: z
      .record(z.string(), z.string().max(4096))
      .meta({ maxProperties: 20 })
      .optional()
      .describe('Additional HTTP headers for a webhook.'),
    enabled: z.boolean().optional().describe('Whether notifications are sent (default true).'),
    isGlobal: z
      .boolean()
      .optional()
      .describe(
        'Whether the target applies to all workspaces in its namespace or, in the global namespace, to all workspaces (default false).',
      ),
    globalEvents: z
      .array(z.enum(EVENTS))
      .max(EVENTS.length)
      .optional()
      .describe(`Events that a global target receives (default ${DEFAULT_EVENTS.join(', ')}).`),
    retryCount: z
      .int()
      .min(0)
      .max(10)
      .optional()
      .describe('Number of retries after the first attempt (default 3).'),
    retryIntervalSeconds: z
      .int()
      .min(1)
      .max(3600)
      .optional()
      .describe('Seconds between attempts (default 30).'),
    timeoutSeconds: z
      .int()
      .min(5)
      .max(120)
      .optional()
      .describe('Timeout of each attempt, in seconds (default 30).'),
  })
  .meta(
    cel(
      {
        rule: "self.notificationType == 'email' || has(self.endpointUrl) != has(self.endpointUrlFrom)",
        message: 'exactly one of endpointUrl and endpointUrlFrom must be set',
      },
      {
        rule: "!has(self.customHeaders) || self.notificationType == 'webhook'",
        message: 'customHeaders is only for webhooks',
      },
      {
        rule: "has(self.secretRef) || self.notificationType != 'pagerduty'",
        message: 'pagerduty needs its routing key in secretRef',
      },
      {
        rule: "!has(self.secretRef) || !(self.notificationType in ['slack', 'email', 'wecom_robot', 'teams'])",
        message: 'slack, email, wecom_robot and teams do not support signatures; remove secretRef',
      },
      {
        rule: "self.notificationType == 'email' ? has(self.email) && !has(self.endpointUrl) && !has(self.endpointUrlFrom) : !has(self.email)",
        message: 'the type email needs the field email and no URL, and other types cannot have that field',
      },
    ),
  )
  .describe('A webhook or bot that receives notifications about runs.');
export type NotificationTargetSpec = z.infer<typeof notificationTargetSpecSchema>;

export type NotificationTarget = KubernetesObject<NotificationTargetSpec, z.infer<typeof readyStatusSchema>>;
