// Runs the query in the URL: `search.html?q=…`.
const MAX_ANSWERS = 40;
const question = new URLSearchParams(location.search).get('q') ?? '';
const index = MiniSearch.loadJS(globalThis.droverIndex, globalThis.droverSearch);
const answers = index.search(question);

/** Returns the text around the first match. */
function excerpt({ text, terms }) {
  const lower = text.toLowerCase();
  const places = terms.map((term) => lower.indexOf(term)).filter((place) => place >= 0);
  const begin = Math.max(0, Math.min(...(places.length > 0 ? places : [0])) - 80);
  const end = begin + 240;
  return `${begin > 0 ? '… ' : ''}${text.slice(begin, end)}${end < text.length ? ' …' : ''}`;
}

function show(answer) {
  const item = document.createElement('li');
  const link = document.createElement('a');
  link.href = answer.id;
  link.textContent = answer.heading === answer.title ? answer.title : `${answer.title}: ${answer.heading}`;
  const text = document.createElement('p');
  text.textContent = excerpt(answer);
  item.append(link, text);
  return item;
}

document.querySelector('input[name=q]').value = question;
document.querySelector('#summary').textContent =
  question === ''
    ? 'Enter a search term in the field above.'
    : `${answers.length === 0 ? 'No' : answers.length} results for “${question}”${answers.length > MAX_ANSWERS ? `; showing the first ${MAX_ANSWERS}` : ''}.`;
document.querySelector('#found').append(...answers.slice(0, MAX_ANSWERS).map(show));
