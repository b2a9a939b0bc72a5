/** How text is written that YAML would take for something else. */
export const NO_TEXT_HINT =
  'write it in quotes: without them YAML reads yes, no, on, off, true and false as booleans, and 1.10 or 0755 as numbers';
