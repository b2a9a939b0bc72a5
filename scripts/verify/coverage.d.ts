export function prepareCoverage(journal: string): Record<string, string>;
