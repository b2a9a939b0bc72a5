import type { ReactNode } from 'react';
import type { Tone } from '../../../../api/core/view/model.js';
import { StatusIcon } from '../ui/status.js';

/** How far many moves have come together. @param props.share of those that have arrived, from 0 to 1 */
export const Totals = ({
  share,
  counts,
}: {
  share: number;
  counts: readonly (readonly [count: number, label: string, tone: Tone])[];
}): ReactNode => (
  <div className="evacuation padded">
    <div className="meter success">
      <i style={{ width: `${100 * share}%` }} />
    </div>
    {counts.map(([count, label, tone]) => (
      <span key={label} className="status">
        <StatusIcon tone={count === 0 ? 'idle' : tone} />
        <span>
          <b>{count}</b> {label}
        </span>
      </span>
    ))}
  </div>
);
