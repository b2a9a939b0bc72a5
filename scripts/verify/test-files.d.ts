export function groupOf(file: string): string;
export function listTestFiles(): string[];
export function needsServers(file: string): boolean;
