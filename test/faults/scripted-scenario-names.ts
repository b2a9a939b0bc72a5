export const SCRIPTED_SCENARIOS = [
  'foreign-temporal',
  'empty-temporal',
  'two-clusters',
  'dead-site',
  'selector-apply',
  'selector-patch',
  'selector-delete',
] as const;
export type ScriptedScenario = (typeof SCRIPTED_SCENARIOS)[number];
