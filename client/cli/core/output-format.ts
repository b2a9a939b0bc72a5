/** Machine-readable output formats. */
export const OUTPUT_FORMATS = ['json', 'yaml'] as const;
export type OutputFormat = (typeof OUTPUT_FORMATS)[number];

/** The formats of `get`, `describe`, `explain` and `watch`. */
export const INSPECT_FORMATS = [...OUTPUT_FORMATS, 'name', 'wide'] as const;
export type InspectFormat = (typeof INSPECT_FORMATS)[number];

export const toOutputFormat = (format: InspectFormat | undefined): OutputFormat | undefined =>
  format === 'json' || format === 'yaml' ? format : undefined;
