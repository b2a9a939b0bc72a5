/** The hint for a string that YAML parses as another type. */
export const QUOTE_STRING_HINT =
  'put it in quotes: YAML parses unquoted yes, no, on, off, true and false as booleans, and 1.10 or 0755 as numbers';
