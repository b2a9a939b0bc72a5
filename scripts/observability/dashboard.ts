/**
 * Builds Grafana dashboard JSON from titles, expressions and units. The data source is a variable, so a dashboard can
 * be imported into any Grafana instance.
 */

/** A PromQL query in a panel. */
export interface Query {
  expr: string;
  /** The series name, with labels in double braces. */
  legend: string;
}

/** Grafana unit IDs. */
export type Unit = 'short' | 's' | 'bytes' | 'reqps' | 'cps' | 'percentunit' | 'cores';

export interface Panel {
  title: string;
  /** What the panel shows and when to investigate. */
  description: string;
  unit: Unit;
  queries: Query[];
  /** The visualization. Defaults to a time series (`lines`). */
  kind?: 'lines' | 'number' | 'table';
  /** For a number: it turns red at this value or higher, or with `below`, under this value. */
  alarm?: { at: number; below?: true };
  /** Replaces "No data" in panels that are normally empty. */
  none?: string;
  /** For a time series: stacks the series. */
  stacked?: true;
}

export interface Dashboard {
  /** Used in the dashboard's URL and as its file name. */
  uid: string;
  title: string;
  description: string;
  rows: { title: string; panels: Panel[] }[];
}

const COLUMNS = 24;
const SIZES = { lines: { w: 8, h: 8 }, number: { w: 4, h: 4 }, table: { w: 16, h: 8 } } as const;
const SOURCE = { type: 'prometheus', uid: '${datasource}' };
/** Grafana's dashboard schema version. Newer Grafana releases migrate it on import. */
const SCHEMA_VERSION = 39;

export function renderDashboard(dashboard: Dashboard): string {
  return `${JSON.stringify(dashboardJson(dashboard), undefined, 2)}\n`;
}

function dashboardJson({ uid, title, description, rows }: Dashboard): object {
  return {
    uid,
    title,
    description,
    tags: ['drover'],
    editable: true,
    schemaVersion: SCHEMA_VERSION,
    refresh: '30s',
    time: { from: 'now-3h', to: 'now' },
    timezone: 'browser',
    links: [
      {
        type: 'dashboards',
        title: 'Drover',
        tags: ['drover'],
        asDropdown: true,
        includeVars: true,
        keepTime: true,
      },
    ],
    templating: {
      list: [{ name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' }],
    },
    panels: layOut(rows),
  };
}

function layOut(rows: Dashboard['rows']): object[] {
  const panels: object[] = [];
  let y = 0;
  for (const row of rows) {
    panels.push({
      id: panels.length + 1,
      type: 'row',
      title: row.title,
      collapsed: false,
      gridPos: { x: 0, y, w: COLUMNS, h: 1 },
      panels: [],
    });
    y += 1;
    let x = 0;
    let height = 0;
    for (const panel of row.panels) {
      const { w, h } = SIZES[panel.kind ?? 'lines'];
      if (x + w > COLUMNS) {
        x = 0;
        y += height;
        height = 0;
      }
      panels.push({ id: panels.length + 1, ...panelJson(panel), gridPos: { x, y, w, h } });
      x += w;
      height = Math.max(height, h);
    }
    y += height;
  }
  return panels;
}

function panelJson(panel: Panel): object {
  const { title, description, queries, kind = 'lines' } = panel;
  const isInstant = kind !== 'lines';
  return {
    type: { lines: 'timeseries', number: 'stat', table: 'table' }[kind],
    title,
    description,
    datasource: SOURCE,
    targets: queries.map(({ expr, legend }, index) => ({
      refId: String.fromCharCode(65 + index),
      datasource: SOURCE,
      expr,
      legendFormat: legend,
      ...(isInstant && { instant: true, range: false }),
      ...(kind === 'table' && { format: 'table' }),
    })),
    fieldConfig: { defaults: buildFieldDefaults(panel), overrides: [] },
    options: buildPanelOptions(kind),
  };
}

function buildFieldDefaults({ unit, kind = 'lines', alarm, none, stacked }: Panel): object {
  const isAlarming = kind === 'number' && alarm !== undefined;
  return {
    unit,
    ...(none !== undefined && { noValue: none }),
    ...(isAlarming && { color: { mode: 'thresholds' }, thresholds: buildThresholds(alarm) }),
    ...(kind === 'lines' && {
      min: 0,
      custom: {
        lineWidth: 1,
        fillOpacity: stacked === true ? 30 : 5,
        showPoints: 'never',
        ...(stacked === true && { stacking: { mode: 'normal', group: 'A' } }),
      },
    }),
  };
}

const buildThresholds = ({ at, below }: NonNullable<Panel['alarm']>): object => ({
  mode: 'absolute',
  steps: [
    { value: null, color: below === true ? 'red' : 'green' },
    { value: at, color: below === true ? 'green' : 'red' },
  ],
});

function buildPanelOptions(kind: NonNullable<Panel['kind']>): object {
  switch (kind) {
    case 'lines':
      return {
        legend: { displayMode: 'list', placement: 'bottom', showLegend: true },
        tooltip: { mode: 'multi', sort: 'desc' },
      };
    case 'number':
      return { colorMode: 'value', graphMode: 'area', reduceOptions: { calcs: ['lastNotNull'] } };
    case 'table':
      return { showHeader: true };
  }
}

/** Queries the quantiles of a histogram, grouped by the given labels. */
export function quantileQueries(
  metric: string,
  { by = [], of = [0.5, 0.99], where = '' }: { by?: string[]; of?: number[]; where?: string } = {},
): Query[] {
  const groups = ['le', ...by].join(', ');
  const name = by.map((label) => `{{${label}}}`).join(' ');
  return of.map((quantile) => ({
    expr: `histogram_quantile(${quantile}, sum by (${groups}) (rate(${metric}_bucket${where}[$__rate_interval])))`,
    legend: [name, `p${quantile * 100}`].filter((part) => part !== '').join(' '),
  }));
}

/** Queries the p99 schedule-to-start latency per task queue. */
export const scheduleToStartQueries = (): Query[] =>
  ['activity', 'workflow_task'].flatMap((task) =>
    quantileQueries(`temporal_${task}_schedule_to_start_latency_seconds`, {
      by: ['task_queue'],
      of: [0.99],
    }).map(({ expr }) => ({ expr, legend: `${task} {{task_queue}}` })),
  );

/** Queries the per-second rate of a counter, grouped by the given labels. */
export const rateQuery = (metric: string, by: string[], where = ''): Query => ({
  expr: `sum by (${by.join(', ')}) (rate(${metric}${where}[$__rate_interval]))`,
  legend: by.map((label) => `{{${label}}}`).join(' '),
});

/** Queries a gauge for which every replica reports the cluster-wide value. */
export const maxAcrossReplicas = (metric: string, by: string[], where = ''): Query => ({
  expr: `max by (${by.join(', ')}) (${metric}${where})`,
  legend: by.map((label) => `{{${label}}}`).join(' '),
});
