export const SYSTEMS: string[];
export function groupOf(file: string): string;
export function listTestFiles(): string[];
