/** The RTO clock, the facts and the related objects. */
import type { ReactNode } from 'react';
import { parseDuration } from '../../../../api/core/duration.js';
import type { Tone, ViewClock } from '../../../../api/core/view/model.js';
import { formatGoDuration, toMs } from '../../../../api/plan/report/page/format.js';
import type { ConsoleKind, ObjectState } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useNow } from '../state/clock.js';
import { Card, Facts } from '../ui/layout.js';
import { Status } from '../ui/status.js';
import { ExternalLink, LongText, ObjectLink } from '../ui/text.js';
import { formatElapsed } from '../ui/time.js';
import { useObject } from './context.js';

const CLOCK_TONES: Readonly<Record<string, Tone>> = {
  OnTrack: 'running',
  AtRisk: 'warning',
  NotMeasured: 'warning',
  Met: 'success',
  Missed: 'failure',
};

/** Other values can be a user's text, which is never translated. */
const WORD_FACTS = new Set(['Operation', 'Run mode']);

/** During a run of a plan, its stages belong on the first screen, and its details below. */
export const leadsWithProgress = ({ kind }: ConsoleKind, { steps }: ObjectState): boolean =>
  kind === 'DRPlanExecution' && steps.length > 0;

/** The clock, beside the details or other content. */
export function Summary({ children = <Details /> }: { children?: ReactNode }): ReactNode {
  const { clock, tone, phase } = useObject().view;
  return (
    <div className="summary">
      {clock !== undefined && (
        <Clock
          clock={clock}
          isRunning={['running', 'waiting', 'idle'].includes(tone) || phase === 'Running'}
        />
      )}
      {children}
    </div>
  );
}

export function Details(): ReactNode {
  const t = useText();
  const { view, address } = useObject();
  const urls = [
    ...(view.urls ?? []),
    ...(view.temporalUrl === undefined ? [] : [{ label: t.temporal, url: view.temporalUrl }]),
  ];
  const facts = [
    ...view.links.map(
      (link) => [t.term(link.label), <ObjectLink key="link" link={link} from={address} />] as const,
    ),
    ...view.facts.map(
      ({ label, value }) =>
        [
          t.term(label),
          <LongText key="value" text={WORD_FACTS.has(label) ? t.term(value) : value} />,
        ] as const,
    ),
  ];
  return (
    facts.length + urls.length > 0 && (
      <Card
        title={t.details}
        aside={
          <span className="urls">
            {urls.map(({ label, url }, index) => (
              <span key={index}>
                <ExternalLink url={url}>{t.term(label)}</ExternalLink>
              </span>
            ))}
          </span>
        }
      >
        <Facts facts={facts} />
      </Card>
    )
  );
}

function Clock({ clock, isRunning: isLive }: { clock: ViewClock; isRunning: boolean }): ReactNode {
  const isRunning = isLive && clock.state !== 'NotMeasured';
  const t = useText();
  const isTicking = isRunning && clock.measured === undefined && clock.start !== undefined;
  const now = useNow(isTicking ? 1000 : undefined);
  const target = formatGoDuration(clock.target);
  const targetMs = parseDuration(clock.target) ?? NaN;
  const elapsedMs = isTicking
    ? Math.floor((now - toMs(clock.start)) / 1000) * 1000
    : parseDuration(clock.measured ?? '');
  const leftMs = targetMs - (elapsedMs ?? 0);
  const tone = CLOCK_TONES[clock.state] ?? 'idle';
  const [figure, note] = isTicking
    ? [
        (leftMs < 0 ? t.timeOver : t.timeLeft)(formatElapsed(Math.abs(leftMs))),
        t.elapsedOf(formatElapsed(elapsedMs ?? 0), target),
      ]
    : clock.measured !== undefined
      ? [formatGoDuration(clock.measured), t.ofTarget(target)]
      : isRunning
        ? [target, t.clockNotStarted]
        : [clock.state === 'NotMeasured' ? '–' : t.notRecovered, t.ofTarget(target)];
  return (
    <Card
      title={t.recoveryTime}
      aside={(isRunning || tone !== 'running') && <Status tone={tone} phase={clock.state} />}
    >
      <div className={`clock ${tone}`} role="timer">
        <b>{figure}</b>
        <div className="meter">
          <i style={{ width: `${Math.min(100, (100 * (elapsedMs ?? 0)) / targetMs)}%` }} />
        </div>
        <span className="muted">{note}</span>
      </div>
    </Card>
  );
}
