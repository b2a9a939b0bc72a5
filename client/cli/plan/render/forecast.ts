import type { OutageForecast } from '../../../../api/plan/schema/outage.js';
import { renderTextTable } from '../../core/render/table.js';
import { oneLine } from '../../core/render/text.js';

/** Renders the steps that an assumed outage affects, and the verdict. */
export function describeForecast(forecast: OutageForecast | undefined): string[] {
  if (forecast === undefined) return [];
  const { steps = [], omitted, verdict, message } = forecast;
  const rows = steps.map((step) =>
    [step.at, step.action, step.result, step.time ?? '-', step.message].map(oneLine),
  );
  return [
    ...(rows.length === 0
      ? []
      : ['', ...renderTextTable(['AT', 'ACTION', 'RESULT', 'UP TO', 'CAUSE'], rows)]),
    ...(omitted === undefined ? [] : [`and ${omitted} more`]),
    '',
    oneLine(`${verdict}: ${message}`),
  ];
}
