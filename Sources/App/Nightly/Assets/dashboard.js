// Adds filters, live progress and links to the rest of the store. Pages are complete without it.
"use strict";

const all = (selector, parent = document) => Array.from(parent.querySelectorAll(selector));

// The relative path of the store's root, or null if a night's page is outside its store, as in a
// bundle. The same file is reached as nights/ID/ and as latest/, so the page cannot state it.
function storeRoot() {
  const night = document.body.dataset.night;
  if (night === undefined) return "./";
  const directory = new URL(".", location.href).pathname;
  if (directory.endsWith(`/nights/${night}/`)) return "../../";
  return directory.endsWith("/latest/") ? "../" : null;
}

function linkToStore(root) {
  for (const link of all("a[data-store]")) {
    link.href = root + link.dataset.store;
    link.hidden = false;
  }
}

// An item without queue types, such as a run that did not start, matches every type.
function hasType(element, type) {
  const types = element.dataset.types;
  return !type || !types || types.split(" ").includes(type);
}

function applyFilter({ q, status, type }) {
  const words = q.toLowerCase().split(/\s+/);
  for (const item of all("[data-text]")) {
    const text = item.dataset.text.toLowerCase();
    item.hidden = !(
      words.every((word) => text.includes(word)) &&
      (!status || item.dataset.status.split(" ").includes(status)) &&
      hasType(item, type)
    );
  }
  for (const group of all(".runs tbody[id]")) {
    const rows = all("[data-text]", group);
    group.hidden = rows.length > 0 && rows.every((row) => row.hidden);
  }
  for (const series of all(".series")) {
    series.classList.toggle("filtered", !hasType(series, type));
  }
  for (const section of all("section")) {
    const note = section.querySelector(".matches");
    if (!note) continue;
    const items = all("[data-text]", section);
    const shown = items.filter((item) => !item.hidden).length;
    note.textContent = shown < items.length ? `The filter shows ${shown} of ${items.length}.` : "";
  }
}

// The filter is kept in the query, which leaves the fragment to anchors.
function enableFilter(form) {
  const fields = all("[name]", form);
  const update = () => {
    const url = new URL(location.href);
    for (const { name, value } of fields) {
      if (value) url.searchParams.set(name, value);
      else url.searchParams.delete(name);
    }
    if (url.href !== location.href) history.replaceState(null, "", url);
    applyFilter(Object.fromEntries(fields.map(({ name, value }) => [name, value])));
  };
  const query = new URLSearchParams(location.search);
  for (const field of fields) {
    field.value = query.get(field.name) || "";
    if (field.selectedIndex === -1) field.selectedIndex = 0;
  }
  form.addEventListener("input", update);
  form.addEventListener("submit", (event) => event.preventDefault());
  form.hidden = false;
  update();
}

function timeLeft(seconds) {
  const minutes = Math.max(1, Math.round(seconds / 60));
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

function showProgress(box, progress) {
  box.hidden = !progress.running;
  if (!progress.running) return;
  const parts = [`${progress.finished} of ${progress.planned} runs finished`];
  if (progress.failing > 0) parts.push(`${progress.failing} failing`);
  if (progress.remaining_s !== null) parts.push(`about ${timeLeft(progress.remaining_s)} left`);
  const subject = progress.night === null ? "Running" : `Night ${progress.night} is running`;
  box.querySelector("strong").textContent = `${subject}: ${parts.join(", ")}`;
  box.querySelector("p").textContent = progress.active.join(" · ");
  const bar = box.querySelector("progress");
  bar.max = Math.max(1, progress.planned);
  bar.value = progress.finished;
}

async function followProgress(box, url) {
  let revision = null;
  for (;;) {
    try {
      const response = await fetch(url, { cache: "no-store" });
      // A web server other than `stoat serve` has no such file.
      if (response.status === 404) return;
      const progress = await response.json();
      if (revision !== null && progress.revision !== revision) {
        location.reload();
        return;
      }
      revision = progress.revision;
      showProgress(box, progress);
    } catch {
      // The server has stopped or is restarting. Stale figures would mislead.
      box.hidden = true;
    }
    await new Promise((resolve) => setTimeout(resolve, 3000));
  }
}

// A reader who follows the link of a finding wants its evidence.
function unfoldTarget() {
  const target = document.getElementById(location.hash.slice(1));
  const card = target && target.closest(".finding");
  if (card) card.querySelector("details").open = true;
}

// The page may have been written long before it is read.
function showOverdue() {
  const notice = document.getElementById("overdue");
  if (notice) notice.hidden = Date.now() / 1000 <= Number(notice.dataset.due);
}

showOverdue();
setInterval(showOverdue, 60000);
all("details.fold").forEach((fold) => (fold.open = false));
addEventListener("beforeprint", () => all("details.fold").forEach((fold) => (fold.open = true)));
unfoldTarget();
addEventListener("hashchange", unfoldTarget);
const root = storeRoot();
all("form.filter").forEach(enableFilter);
if (root !== null) {
  linkToStore(root);
  if (location.protocol.startsWith("http")) {
    followProgress(document.getElementById("progress"), `${root}progress.json`);
  }
}
