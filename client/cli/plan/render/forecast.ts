import type { OutageForecast } from '../../../../api/plan/schema/outage.js';
import { toForecastTables } from '../../../../api/plan/view/outage.js';
import { renderViewTable } from '../../core/render/table.js';

export const describeForecast = (forecast: OutageForecast | undefined): string[] =>
  toForecastTables(forecast).flatMap((table) => ['', ...renderViewTable(table)]);
