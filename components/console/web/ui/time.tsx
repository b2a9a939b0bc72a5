import type { ReactNode } from 'react';
import { formatSpan, toMs } from '../../../../api/plan/report/page/format.js';
import { useLanguage, useText } from '../i18n/language.js';
import { useNow } from '../state/clock.js';

/** A duration that is still growing, without fractions of a second. */
export const formatElapsed = (ms: number): string => formatSpan(Math.max(0, Math.floor(ms / 1000)) * 1000);

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
] as const;

function formatAge(ms: number): string {
  const [unit, size] = UNITS.find(([, each]) => ms >= each) ?? ['s', 1000];
  return `${Math.floor(ms / size)}${unit}`;
}

const formats = new Map<string, Intl.DateTimeFormat>();

/** In the browser's zone, which it names. */
function formatLocalTime(at: string, language: string): string {
  if (Number.isNaN(toMs(at))) return at;
  const format =
    formats.get(language) ??
    new Intl.DateTimeFormat(language, {
      year: 'numeric',
      month: 'short',
      day: 'numeric',
      hour: '2-digit',
      minute: '2-digit',
      second: '2-digit',
      hourCycle: 'h23',
      timeZoneName: 'short',
    });
  formats.set(language, format);
  return format.format(toMs(at));
}

export const Time = ({ at }: { at: string }): ReactNode => (
  <time dateTime={at}>{formatLocalTime(at, useLanguage())}</time>
);

/** Such as "5m ago" or "in 2h". */
export function RelativeTime({ at }: { at: string }): ReactNode {
  const t = useText();
  const ms = useNow(5000) - toMs(at);
  return (
    <time dateTime={at} title={formatLocalTime(at, useLanguage())}>
      {ms > -2000 ? t.ago(formatAge(Math.max(0, ms))) : t.fromNow(formatAge(-ms))}
    </time>
  );
}
