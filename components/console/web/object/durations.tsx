import type { ReactNode } from 'react';
import { parseDuration } from '../../../../api/core/duration.js';
import { formatGoDuration } from '../../../../api/plan/report/page/format.js';
import { useText } from '../i18n/language.js';
import { Card } from '../ui/layout.js';
import { StatusIcon } from '../ui/status.js';
import { ObjectLink } from '../ui/text.js';
import { RelativeTime } from '../ui/time.js';
import { useObject } from './context.js';

/** The recovery times of a plan's drills, as bars against the RTO. */
export function Durations(): ReactNode {
  const t = useText();
  const { view, address } = useObject();
  const { target, runs = [] } = view.durations ?? {};
  if (runs.length === 0) return undefined;
  const toLength = (duration: string | undefined): number => parseDuration(duration ?? '') ?? 0;
  const longest = 1.05 * Math.max(1, toLength(target), ...runs.map(({ measured }) => toLength(measured)));
  const percent = (duration: string | undefined): string => `${(100 * toLength(duration)) / longest}%`;
  return (
    <Card
      title={t.recoveryTimes}
      aside={
        target !== undefined && (
          <span className="legend deadline">{t.ofTarget(formatGoDuration(target))}</span>
        )
      }
    >
      <ul className="durations">
        {runs.map(({ link, time, measured, tone }) => (
          <li key={link.name} className={tone}>
            <span className="status">
              <StatusIcon tone={tone} label={t.tones[tone]} />
              <span>
                <ObjectLink link={link} from={address} />{' '}
                <small>{time !== undefined && <RelativeTime at={time} />}</small>
              </span>
            </span>
            <span className="track">
              {measured !== undefined && <i className="bar" style={{ width: percent(measured) }} />}
              {target !== undefined && <i className="deadline" style={{ left: percent(target) }} />}
            </span>
            <span className="length">
              {measured === undefined ? t.notRecovered : formatGoDuration(measured)}
            </span>
          </li>
        ))}
      </ul>
    </Card>
  );
}
