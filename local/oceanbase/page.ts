import { FAULT_MODES } from './faults.js';

const OPTIONS = Object.entries(FAULT_MODES)
  .map(([mode, means]) => `<option value="${mode}">${mode}: ${means.replaceAll('`', '')}</option>`)
  .join('');

/** A web page for injecting faults. It uses the same routes as the CLI. */
export const PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Simulated OceanBase</title>
<style>
  body { font: 15px/1.5 system-ui, sans-serif; max-width: 60rem; margin: 2rem auto; padding: 0 1rem }
  label { display: grid; grid-template-columns: 7rem 34rem; margin-bottom: .4rem }
  table { border-collapse: collapse; width: 100% }
  th, td { text-align: left; padding: .2rem .8rem .2rem 0; border-bottom: 1px solid #ddd }
  output { color: #b00020 }
</style>
<h1>Simulated OceanBase</h1>
<form>
  <label>Fault <select name="mode">${OPTIONS}</select></label>
  <label>Cluster <input name="cluster" placeholder="all, a namespace, or a name"></label>
  <label>Statement <input name="statement" placeholder="all, or one statement, or writes"></label>
  <label>Times <input name="times" type="number" min="1" placeholder="until it is cleared"></label>
  <label>ms <input name="ms" type="number" min="1" placeholder="1000"></label>
  <button>Add fault</button> <button type="reset">Clear all faults</button> <output></output>
</form>
<h2>Faults</h2>
<table><thead><tr><th>Fault<th>Cluster<th>Statement<th>Hits<tbody id="faults"></table>
<h2>Recent changes</h2>
<table><thead><tr><th>Time<th>Cluster<th>Statement<th>Result<tbody id="log"></table>
<script type="module">
  const form = document.querySelector('form');
  const showError = (text) => (document.querySelector('output').value = text);
  async function request(path, method, body) {
    const response = await fetch(path, { method, body: JSON.stringify(body) });
    const answer = await response.json();
    if (!response.ok) throw new Error(answer.message);
    return answer;
  }
  function fill(id, rows) {
    const table = document.getElementById(id);
    table.replaceChildren();
    for (const cells of rows) {
      const row = table.insertRow();
      for (const cell of cells) row.insertCell().textContent = cell;
    }
  }
  async function show() {
    const [faults, log] = await Promise.all([request('/faults'), request('/log')]);
    fill('faults', faults.map((one) => [one.mode, one.cluster ?? 'all', one.statement ?? 'all', one.hits]));
    fill('log', log.slice(-15).reverse().map((one) =>
      [one.at.slice(11, 19), one.cluster.split('/', 2).join('/'), one.statement, one.refused ?? 'done']));
  }
  const updateFaults = (method, body) =>
    request('/faults', method, body).then(show).then(() => showError(''), (error) => showError(error.message));
  form.onreset = () => void updateFaults('DELETE');
  form.onsubmit = (event) => {
    event.preventDefault();
    const given = [...form.elements].filter(({ name, value }) => name && value);
    updateFaults('POST', Object.fromEntries(given.map(({ name, type, value }) => [name, type === 'number' ? Number(value) : value])));
  };
  setInterval(() => show().catch(() => showError('The simulator is not responding.')), 2000);
  await show();
</script>
</html>`;
