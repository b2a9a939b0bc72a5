/** Lets activities that only wait for a dead target stop counting against their worker's concurrency limit. */
export interface SlotExemptions {
  /** Exempts the current activity. Returns the function that ends the exemption. */
  exempt(target: string): () => void;
  /** Whether an activity is already exempt because of this target. */
  isAwaited(target: string): boolean;
}
