// Shared by the site build and the search page, so that both tokenize text in the same way.
globalThis.droverSearch = {
  fields: ['title', 'heading', 'text'],
  storeFields: ['title', 'heading', 'text'],
  // Splits text into words. Chinese has no spaces, so it is split into pairs of characters.
  tokenize: (text) =>
    text.split(/[^\p{L}\p{N}]+/u).flatMap((word) =>
      word.split(/(\p{Script=Han}+)/u).flatMap((part) => {
        if (!/^\p{Script=Han}{2,}$/u.test(part)) return part === '' ? [] : [part];
        const characters = Array.from(part);
        return characters.slice(1).map((character, at) => characters[at] + character);
      }),
    ),
  searchOptions: {
    boost: { title: 3, heading: 5 },
    combineWith: 'AND',
    prefix: (term) => term.length > 2,
    fuzzy: (term) => (term.length > 5 ? 0.2 : false),
  },
};
