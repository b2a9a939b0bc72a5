/**
 * Preloaded with `node --import` so that stack traces refer to Drover's source lines. Bundles include source maps only
 * for Drover's own sources (`scripts/bundle/programs.ts`).
 */
process.setSourceMapsEnabled(true);
