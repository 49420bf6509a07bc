"use strict";
// The run: what happened, as arrays, and which track each thing is in. Times
// are nanoseconds since the run began.

const run = JSON.parse(document.getElementById("run").textContent);
const names = run.names;

// Rows of `width` numbers, flat.
function rows(flat, width) {
  const all = [];
  for (let i = 0; i < flat.length; i += width) {
    all.push(flat.slice(i, i + width));
  }
  return all;
}

const notes = rows(run.notes, 6).map((row) => (
  {kind: "note", t: row[0], subject: row[1], what: names[row[2]],
   peer: names[row[3]], number: row[4], fault: row[5] === 1}));
const packets = rows(run.packets, 6).map((row) => (
  {kind: "packet", sent: row[0], t: row[1], subject: row[3], from: row[2],
   what: names[row[4]], bytes: row[5]}));
const spans = rows(run.spans, 4).map((row) => (
  {kind: "span", t: row[0], ends: row[1], subject: row[2], name: names[row[3]]}));

const ENDS = new Set(
  ["is killed", "exits", "loses power", "dies at a disk call"]);

function styleOf(note) {
  if (note.what === "members-changed") return "note";
  if (note.fault) return "fault";
  // What runs inside a host comes and goes.
  if (names[note.subject].includes("/")) return "note";
  if (ENDS.has(note.what)) return "crash";
  if (["acknowledges", "receives update"].includes(note.what)) return "ack";
  if (note.what === "starts") return "start";
  return "note";
}
for (const note of notes) note.style = styleOf(note);

function classOf(span) {
  if (span.name === "runs") return "runs";
  if (names[span.subject] === "user") return "step";
  if (span.name.startsWith("votes")) return "vote";
  if (span.name.startsWith("leads")) return "term";
  if (span.name.startsWith("cut off")) return "cut";
  if (span.name === "paused" || span.name === "asleep") return "paused";
  if (span.name === "no power") return "power";
  return "fault";
}
for (const span of spans) {
  span.class = classOf(span);
  const epoch = /epoch (\d+)/.exec(span.name);
  if (epoch) span.epoch = Number(epoch[1]);
}

// Epochs in their order: neighbours differ in colour.
const epochs = [...new Set(spans.filter((span) => span.epoch !== undefined)
  .map((span) => span.epoch))].sort((a, b) => a - b);
for (const span of spans) span.term = epochs.indexOf(span.epoch);

// Tracks: one for each host, those that matter most first.
const RANKS = ["user", "master", "replica", "agent", "framework", "marathon",
               "chronos", "client", "zookeeper", "network"];

function rankOf(host) {
  const kind = host.replace(/[\d.]+$/, "");
  const rank = RANKS.indexOf(kind);
  return rank < 0 ? RANKS.length - 3 : rank;
}

const hostOf = names.map((name) => name.split("/")[0]);
const inner = names.map((name) => name.includes("/"));

function buildTracks() {
  const hosts = new Set();
  for (const note of notes) hosts.add(hostOf[note.subject]);
  for (const span of spans) hosts.add(hostOf[span.subject]);
  for (const packet of packets) {
    hosts.add(hostOf[packet.subject]).add(hostOf[packet.from]);
  }
  return [...hosts].sort((a, b) => rankOf(a) - rankOf(b) ||
      a.localeCompare(b, "en", {numeric: true}))
    .map((name, index) => (
      {name, index, notes: [], packets: [], spans: [], rows: 0}));
}

const tracks = buildTracks();
const trackByHost = new Map(tracks.map((track) => [track.name, track]));
const trackOf = names.map((_, i) => trackByHost.get(hostOf[i]));

for (const note of notes) trackOf[note.subject].notes.push(note);
for (const packet of packets) trackOf[packet.subject].packets.push(packet);
spans.sort((a, b) => a.t - b.t || b.ends - a.ends);
for (const span of spans) trackOf[span.subject].spans.push(span);

// Cuts and what runs inside a host get rows of their own; the last row takes
// all that do not fit.
function assignRows(track, which, limit) {
  const free = [];
  for (const span of track.spans) {
    if (!which(span)) continue;
    let row = free.findIndex((until) => until <= span.t);
    if (row < 0) row = Math.min(free.length, limit - 1);
    free[row] = Math.max(free[row] || 0, span.ends);
    span.row = row;
  }
  return free.length;
}

// The stretches in which a track is cut off from some others, and from whom.
function cutDepths(track) {
  const edges = [];
  for (const span of track.spans) {
    if (span.class !== "cut") continue;
    const peer = span.name.slice("cut off from ".length);
    edges.push([span.t, 1, peer], [span.ends, -1, peer]);
  }
  edges.sort((a, b) => a[0] - b[0]);
  const depths = [];
  const peers = [];
  let from = 0;
  for (const [t, by, peer] of edges) {
    const depth = peers.length;
    if (depth > 0 && t > from) {
      const whom = depth > 3 ? `${depth} hosts` : peers.join(", ");
      depths.push({t: from, ends: t, depth, whom});
    }
    if (by > 0) peers.push(peer); else peers.splice(peers.indexOf(peer), 1);
    from = t;
  }
  return depths;
}

const MAIN = 40;
const ROW = 6;
const CUT_LABEL = 10;
let total = 0;
for (const track of tracks) {
  const inside = assignRows(
    track, (span) => span.class === "runs" && inner[span.subject], 4);
  const cuts = assignRows(track, (span) => span.class === "cut", 3);
  const faults = assignRows(track, (span) => span.class === "fault", 3);
  track.inside = inside;
  track.cuts = cuts;
  track.cutDepths = cutDepths(track);
  track.top = total;
  // Without a process of its own there is only room for its notes.
  track.main = track.spans.length > 0 ? MAIN : MAIN / 2;
  track.height = track.main + (inside + cuts + faults) * ROW + 4;
  if (cuts > 0) track.height += CUT_LABEL;
  total += track.height;
}

// A note or a span in words.
function wordsOf(item) {
  if (item.kind === "packet") {
    return `${item.what} ${names[item.from]}`;
  }
  if (item.kind === "span") return item.name;
  return item.peer ? `${item.what} ${item.peer}` : item.what;
}

function timeText(ns, digits = 6) {
  return (ns / 1e9).toFixed(digits) + " s";
}

function lengthText(ns) {
  if (ns >= 1e9) return (ns / 1e9).toFixed(3) + " s";
  if (ns >= 1e6) return (ns / 1e6).toFixed(3) + " ms";
  if (ns >= 1e3) return (ns / 1e3).toFixed(3) + " µs";
  return ns + " ns";
}

// The first index whose time is not below `t`.
function lowerBound(items, t) {
  let low = 0, high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (items[middle].t < t) low = middle + 1; else high = middle;
  }
  return low;
}

// What a reader wants to know first, by time.
const HIGHLIGHT_LIMIT = 1500;

// Links that are cut at one instant are one cut: of the host that is on all of
// them, if there is one.
function wordsOfCuts(cuts) {
  const pairs = cuts.map((cut) =>
    [names[cut.subject], cut.name.slice("cut off from ".length)]);
  const [senders, receivers] =
    [0, 1].map((end) => [...new Set(pairs.map((pair) => pair[end]))]);
  if (!senders.some((host) => receivers.includes(host))) {
    return `cut from ${senders.join(", ")} to ${receivers.join(", ")}`;
  }
  const all = pairs[0].find((host) => pairs.every((pair) =>
    pair.includes(host)));
  if (!all) return `${cuts.length} links are cut`;
  const others = new Set(pairs.flat());
  return others.size === 2 ? pairs[0].join(" and ") + " cut off from each other"
    : `${all} cut off from ${others.size - 1} hosts`;
}

function cutHighlights() {
  const byTime = new Map();
  for (const span of spans) {
    if (span.class !== "cut") continue;
    if (!byTime.has(span.t)) byTime.set(span.t, []);
    byTime.get(span.t).push(span);
  }
  return [...byTime.values()].map((cuts) => (
    {t: cuts[0].t, item: cuts[0], class: "cut", words: wordsOfCuts(cuts)}));
}

// A cut that lasts until the end of the run has not healed.
function healHighlights() {
  const healed = spans.filter((span) =>
    span.class === "cut" && span.ends < run.end);
  return [...new Set(healed.map((span) => span.ends))].map((t) => {
    const links = healed.filter((span) => span.ends === t);
    const words = links.length === 1 ? "1 link heals"
      : `${links.length} links heal`;
    return {t, item: links[0], class: "term", words};
  });
}

// Merges consecutive equal entries into one with a count.
function withoutRepeats(highlights) {
  const merged = [];
  for (const entry of highlights) {
    const last = merged[merged.length - 1];
    if (last && last.words === entry.words) {
      ++last.times;
    } else {
      merged.push({...entry, times: 1});
    }
  }
  for (const entry of merged) {
    if (entry.times > 1) entry.words += ` (${entry.times} times)`;
  }
  return merged;
}

// The votes that begin at one instant are one membership.
function voteHighlights() {
  const votes = spans.filter((span) => span.class === "vote");
  return [...new Set(votes.map((span) => span.t))].map((t) => {
    const open = votes.filter((span) => span.t <= t && t < span.ends);
    const item = votes.findLast((span) => span.t === t);
    const voters = open.map((span) => names[span.subject]).sort().join(", ");
    return {t, item, class: "term",
            words: voters + item.name.replace("votes", " vote")};
  });
}

// These follow from a cut, or are shown as a membership.
const ECHOES = ["segment-stalled", "connection-broken", "members-changed"];

function buildHighlights() {
  const highlights =
    [...cutHighlights(), ...healHighlights(), ...voteHighlights()];
  const powerless = new Set();
  const restarted = new Set();
  for (const span of spans) {
    if (span.class === "power") powerless.add(span.subject + " " + span.t);
    if (span.name.startsWith("restarts")) {
      restarted.add(span.subject + " " + span.t);
      highlights.push({t: span.t, item: span, class: "fault"});
    }
    const [kind, what] = {
      term: ["term", span.name], paused: ["fault", "is " + span.name],
      power: ["crash", "loses power"], step: ["step", span.name]}[span.class] || [];
    if (!kind) continue;
    highlights.push({t: span.t, item: span, class: kind,
                words: `${names[span.subject]} ${what}`});
  }
  for (const note of notes) {
    // That a host has no power is said once.
    if (powerless.has(note.subject + " " + note.t)) continue;
    if (ECHOES.includes(note.what)) continue;
    if (note.what === "other-flags") {
      if (restarted.has(note.subject + " " + note.t)) continue;
      highlights.push({t: note.t, item: note, class: note.style,
        words: `${names[note.subject]} restarts with other flags`});
    } else if (note.style === "crash" || note.fault) {
      highlights.push({t: note.t, item: note, class: note.style});
    }
  }
  for (const entry of highlights) {
    entry.words = entry.words ||
      `${names[entry.item.subject]} ${wordsOf(entry.item)}`;
  }
  return withoutRepeats(highlights.sort((a, b) => a.t - b.t));
}

const highlights = buildHighlights();
