/** A series selector in a PromQL expression. */
export interface SeriesSelector {
  series: string;
  /** The labels that the selector matches on. */
  labels: string[];
}

const SERIES = /\b((?:drover|ramen|temporal|process|nodejs)_[a-z0-9_]+)\b(?:\{([^}]*)\})?/g;
const LABEL = /([a-zA-Z_]\w*)\s*(?:=~|!~|!=|=)/g;

export const findSeriesSelectors = (expression: string): SeriesSelector[] =>
  [...expression.matchAll(SERIES)].map(([, series = '', selector = '']) => ({
    series,
    labels: [...selector.matchAll(LABEL)].map(([, label = '']) => label),
  }));

const GROUPING = /\b(?:by|on|without|ignoring)\s*\(([^)]*)\)/g;

/** Lists the labels in an expression's `by`, `on`, `without` and `ignoring` clauses. */
export const findGroupingLabels = (expression: string): string[] =>
  [...expression.matchAll(GROUPING)].flatMap(([, labels = '']) =>
    labels
      .split(',')
      .map((label) => label.trim())
      .filter((label) => label !== ''),
  );
