export const SCRIPTED_SCENARIOS = ['foreign-temporal', 'empty-temporal', 'two-clusters'] as const;
export type ScriptedScenario = (typeof SCRIPTED_SCENARIOS)[number];
