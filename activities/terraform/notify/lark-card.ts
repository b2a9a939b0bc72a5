/**
 * Builds a card for a Lark or Feishu bot. All text is plain, so user input cannot add formatting, links or
 * mentions.
 */
import { cutText } from '../../../api/core/text.js';
import { signLark } from '../../core/messaging/lark.js';
import type { RunEvent } from '../../../workflows/terraform/contract.js';
import { sanitizeRunDescription } from '../run-text.js';
import type { EventFacts } from './event-facts.js';
import type { RunVcsStatus } from '../../../api/terraform/schema/vcs.js';

/** Maximum characters per line. Six lines stay below a bot's 20 KB limit, however they are encoded. */
const MAX_LINE = 500;

const TEMPLATES: Record<RunEvent, 'green' | 'red' | 'orange' | 'blue' | 'grey'> = {
  task_created: 'blue',
  task_planning: 'blue',
  task_planned: 'green',
  approval_required: 'orange',
  approval_timeout: 'red',
  task_applying: 'blue',
  task_completed: 'green',
  task_failed: 'red',
  task_cancelled: 'grey',
  drift_detected: 'orange',
  attention_required: 'orange',
};

/**
 * Builds the body and signs it for the current time. A signature is valid for one hour, so each attempt signs again.
 */
export function buildLarkBody(facts: EventFacts, secret: string | undefined, now: Date): string {
  return JSON.stringify({
    ...(secret !== undefined && signLark(secret, now)),
    msg_type: 'interactive',
    card: {
      header: {
        title: { tag: 'plain_text', content: `${facts.event}: ${facts.pin.workspaceName}` },
        template: TEMPLATES[facts.event],
      },
      elements: [
        ...describeEvent(facts).map((line) => ({
          tag: 'div',
          text: { tag: 'plain_text', content: cutText(line, MAX_LINE, '…') },
        })),
        ...(facts.links === undefined ? [] : [buildRunButton(facts.links.run)]),
      ],
    },
  });
}

const buildRunButton = (url: string): object => ({
  tag: 'action',
  actions: [{ tag: 'button', type: 'primary', text: { tag: 'plain_text', content: 'Open the run' }, url }],
});

/** Describes an event in a few lines for people. */
export function describeEvent({ status, about, failure, pin, plan, vcs }: EventFacts): string[] {
  const description = sanitizeRunDescription(pin);
  return [
    `${pin.namespace}/${pin.runName} (${pin.type}): ${status}`,
    ...(about === undefined ? [] : [about]),
    ...(failure === undefined ? [] : [[failure.reason, failure.message].filter(Boolean).join(': ')]),
    ...(vcs === undefined ? [] : [describeCommit(vcs)]),
    ...(plan === undefined
      ? []
      : [`${plan.plan.add} to add, ${plan.plan.change} to change, ${plan.plan.destroy} to destroy`]),
    ...(pin.about === undefined ? [] : [`requested by ${pin.about.requester} at ${pin.about.createdAt}`]),
    ...(description === '' ? [] : [description]),
  ];
}

function describeCommit({ commit, branch, message }: RunVcsStatus): string {
  const where = branch === undefined ? '' : ` on ${branch}`;
  return `commit ${commit.slice(0, 12)}${where}${message === undefined ? '' : `: ${message}`}`;
}
