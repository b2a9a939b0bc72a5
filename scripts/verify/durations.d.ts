export function readDuration(name: string): number;
