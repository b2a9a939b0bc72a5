/** The totals of the applications that are leaving each cluster (P28.9). */
import type { ReactNode } from 'react';
import type { Tone } from '../../../../api/core/view/model.js';
import type { ConsoleKind, MoveRow } from '../../protocol.js';
import { useText } from '../i18n/language.js';
import { useNow } from '../state/clock.js';
import { useLiveTopics } from '../state/live.js';
import { useNamespace } from '../state/namespace.js';
import { Card } from '../ui/layout.js';
import { Totals } from './totals.js';
import { listTopic } from './use-rows.js';

type Stage = NonNullable<MoveRow['departure']>['stage'];

const STAGES: readonly (readonly [Stage, Tone])[] = [
  ['queued', 'idle'],
  ['restoring', 'running'],
  ['available', 'success'],
  ['stuck', 'waiting'],
];
/** No object stands for an evacuation, so its finished moves are recognized by their age. */
const COUNTS_FOR_MS = 3_600_000;

/** Shows nothing unless the kinds include placements. The page's list reports a missing permission. */
export function Evacuations({ kinds }: { kinds: readonly ConsoleKind[] }): ReactNode {
  const namespace = useNamespace();
  const now = useNow(60_000);
  const [live] = useLiveTopics<'moves'>(
    kinds
      .filter(({ kind }) => kind === 'DRPlacementControl')
      .map((kind) => ({ ...listTopic(kind, namespace), type: 'moves' })),
  );
  const rows = live?.status === 'ready' ? Object.values(live.state.rows) : [];
  const recent = rows
    .flatMap(({ departure }) => departure ?? [])
    .filter(({ endedAt = now }) => now - endedAt < COUNTS_FOR_MS);
  return [...new Set(recent.map(({ from }) => from))]
    .sort()
    .map((source) => (
      <EvacuationCard
        key={source}
        cluster={source}
        stages={recent.filter(({ from }) => from === source).map(({ stage }) => stage)}
        staying={
          rows.filter(({ cluster, departure }) => cluster === source && departure?.from !== source).length
        }
      />
    ));
}

function EvacuationCard({
  cluster,
  stages,
  staying,
}: {
  cluster: string;
  stages: readonly Stage[];
  staying: number;
}): ReactNode {
  const t = useText();
  const count = (wanted: Stage): number => stages.filter((stage) => stage === wanted).length;
  return (
    <Card
      title={t.movesFrom(cluster)}
      aside={staying > 0 && <span className="muted">{t.stayOn(staying, cluster)}</span>}
    >
      <Totals
        share={count('available') / stages.length}
        counts={STAGES.map(([stage, tone]) => [count(stage), t.moveStages[stage], tone])}
      />
    </Card>
  );
}
