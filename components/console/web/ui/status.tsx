/** A state is always a shape and a word as well as a color. */
import type { ReactNode } from 'react';
import type { Tone } from '../../../../api/core/view/model.js';
import type { Dictionary } from '../i18n/english.js';
import { useText } from '../i18n/language.js';

const CIRCLE = 'M8 1.5a6.5 6.5 0 1 0 0 13a6.5 6.5 0 1 0 0-13';
const SHAPES: Record<Tone, string> = {
  idle: CIRCLE,
  running: 'M8 1.5a6.5 6.5 0 1 1-6.5 6.5',
  waiting: `${CIRCLE}M6.3 5.5v5M9.7 5.5v5`,
  success: `${CIRCLE}M5 8.2l2 2l4-4.2`,
  warning: 'M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.01',
  failure: 'M5.3 1.5h5.4l3.8 3.8v5.4l-3.8 3.8h-5.4l-3.8-3.8v-5.4zM5.8 5.8l4.4 4.4M10.2 5.8l-4.4 4.4',
};

/** The phase of something that waits for a person is still Running, which would contradict its icon. */
export const describeState = ({ tone, phase }: { tone: Tone; phase: string }): string =>
  tone === 'waiting' && phase === 'Running' ? 'Waiting' : phase;

/** @param props.label what a screen reader reads, unless text next to the icon has the state */
export function StatusIcon({ tone, label }: { tone: Tone; label?: string | undefined }): ReactNode {
  const role = label === undefined ? { 'aria-hidden': true } : { role: 'img', 'aria-label': label };
  return (
    <svg className={`icon ${tone}`} viewBox="0 0 16 16" {...role}>
      <path d={SHAPES[tone]} />
    </svg>
  );
}

export function Status({
  tone,
  phase,
  isBadge = false,
}: {
  tone: Tone;
  phase: string;
  isBadge?: boolean;
}): ReactNode {
  const t = useText();
  return (
    <span className={`status ${tone}${isBadge ? ' badge' : ''}`}>
      <StatusIcon tone={tone} />
      <span>{describeStatus(t, tone, phase)}</span>
    </span>
  );
}

/** Marks a run that is not an ordinary one, so that a drill is never taken for a failover. */
export function Tag({ text }: { text: string | undefined }): ReactNode {
  const t = useText();
  return text !== undefined && <span className={`tag ${text.toLowerCase()}`}>{t.term(text)}</span>;
}

export const describeStatus = (t: Dictionary, tone: Tone, phase: string): string =>
  t.phase(describeState({ tone, phase })) || t.tones[tone];
