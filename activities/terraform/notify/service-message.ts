/** Presents a run event as a message for a chat or paging service. */
import type { PinnedTarget } from '../../../api/terraform/run-pin.js';
import type { RunEvent } from '../../../workflows/terraform/contract.js';
import {
  type MessagingService,
  type ServiceMessage,
  escapeForSlack,
  withoutMentions,
} from '../../core/messaging/requests.js';
import type { EventFacts } from './event-facts.js';
import { describeEvent } from './lark-card.js';

export const MESSAGING_SERVICES = {
  webhook: undefined,
  lark_robot: 'Lark',
  wecom_robot: 'WeCom',
  dingtalk_robot: 'DingTalk',
  slack: 'Slack',
  email: undefined,
  teams: 'Teams',
  pagerduty: 'PagerDuty',
} as const satisfies Record<PinnedTarget['notificationType'], MessagingService | undefined>;

const ESCAPES: Record<string, (text: string) => string> = { Slack: escapeForSlack, WeCom: withoutMentions };

const SEVERITIES: Partial<Record<RunEvent, ServiceMessage['severity']>> = {
  attention_required: 'critical',
  task_failed: 'error',
  approval_timeout: 'warning',
  drift_detected: 'warning',
};

export function buildServiceMessage(
  service: MessagingService | 'Email',
  facts: EventFacts,
  time: Date,
): ServiceMessage {
  const { event, about = '', pin, links } = facts;
  const subject = `${event}: ${pin.workspaceName}`;
  // These have no field for a subject.
  const lines = [
    ...(['Slack', 'WeCom', 'DingTalk'].includes(service) ? [subject] : []),
    // Before the description, which is shortened from the end to fit the service's limit.
    ...(links === undefined ? [] : [links.run]),
    ...describeEvent(facts),
  ];
  const text = lines.join('\n');
  return {
    subject,
    text: ESCAPES[service]?.(text) ?? text,
    time,
    key: `${pin.run}/${event}/${about}`,
    source: `${pin.namespace}/${pin.workspaceName}`,
    severity: SEVERITIES[event] ?? 'info',
  };
}
