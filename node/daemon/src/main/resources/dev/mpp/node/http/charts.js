// The history of one service: four uPlot charts on a shared time axis, with markers for faults and role changes.
import {byId, formatTime, h, icon, renderIfChanged} from "./dom.js";

const CHART_HEIGHT = 50;
const AXIS_HEIGHT = 22;
// Equals --axis-width in dashboard.css, which aligns the markers with the charts.
const VALUE_AXIS_WIDTH = 62;
const MIN_SPAN_MILLIS = 60000;
const MIN_OUTAGE_PIXELS = 3;
const TICK_LABEL_PIXELS = 48;
const MARKER_PIXELS = 16;
const MARKER_ICONS = {role: "role", fault: "DEGRADED", cleared: "OK"};

const formatNumber = value => value.toLocaleString("en", {maximumSignificantDigits: value < 10 ? 2 : 3, notation: value < 10000 ? "standard" : "compact"});

// `divisor` converts the API's values to the unit. The value axis reaches at least `minimumTop`, so that noise stays flat.
const SERIES = [
  {field: "commitsPerSecond", title: "Commit rate", unit: "/s", divisor: 1, minimumTop: 10},
  {field: "ackWaitMicros", title: "ACK wait", unit: " ms", divisor: 1000, minimumTop: 5},
  {field: "lagSeconds", title: "Replication lag", unit: " s", divisor: 1, minimumTop: 5},
  {field: "predictedFailoverMillis", title: "Predicted failover", unit: " s", divisor: 1000, minimumTop: 5},
];

let charts = [];
let shown = {history: null, markers: [], outages: [], fromMillis: 0, toMillis: 1};

/** Rounds up to 1, 2 or 5 times a power of ten. */
function roundUp(value) {
  const magnitude = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].map(factor => factor * magnitude).find(limit => limit >= value);
}

/** A canvas cannot resolve light-dark(), so hidden elements supply the colours. */
const colorOf = name => getComputedStyle(byId("history").querySelector(`.palette > .${name}`)).color;

/** Draws a chart's background, the periods without writes, however short, and a line at every marker. */
function drawAnnotations({ctx, bbox}) {
  const xOf = millis => bbox.left + bbox.width * (millis - shown.fromMillis) / (shown.toMillis - shown.fromMillis);
  ctx.save();
  ctx.fillStyle = colorOf("lane");
  ctx.fillRect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.beginPath();
  ctx.rect(bbox.left, 0, bbox.width, bbox.top + bbox.height);
  ctx.clip();
  ctx.fillStyle = colorOf("outage");
  for (const {startMillis, endMillis} of shown.outages) {
    const width = Math.max(MIN_OUTAGE_PIXELS * devicePixelRatio, xOf(endMillis) - xOf(startMillis));
    ctx.fillRect(xOf(endMillis) - width, 0, width, bbox.top + bbox.height);
  }
  for (const {wallMillis, kind} of shown.markers) {
    ctx.fillStyle = colorOf(kind === "role" ? "role" : "grid");
    ctx.fillRect(Math.round(xOf(wallMillis)), 0, devicePixelRatio, bbox.top + bbox.height);
  }
  ctx.restore();
}

/** Shows the value under the cursor, or else the latest value. */
function showValue({plot, output, series}) {
  const [times, values] = plot.data;
  const index = plot.cursor.idx ?? values.length - 1;
  output.textContent = values[index] == null ? "–" : formatNumber(values[index]) + series.unit;
  byId("history").querySelector(".cursor-time").textContent = plot.cursor.idx == null || !times.length ? "" : formatTime(times[index]);
}

function createChart(series, isLast) {
  const output = h("b");
  const area = h("div", {class: "plot", role: "img"});
  byId("history").append(h("div", {class: "chart"}, h("p", {}, h("span", {}, series.title), output), area));
  const font = `11px ${getComputedStyle(area).fontFamily}`;
  const axis = {font, stroke: () => colorOf("label"), ticks: {show: false}, gap: 4};
  const chart = {series, output, area, height: CHART_HEIGHT + (isLast ? AXIS_HEIGHT : 0)};
  chart.plot = new uPlot({
    width: area.clientWidth, height: chart.height, ms: 1, padding: [8, 0, 1, 0], legend: {show: false},
    cursor: {y: false, drag: {x: false, y: false}, sync: {key: "history"}, points: {size: 6, fill: () => colorOf("line")}},
    scales: {
      x: {range: () => [shown.fromMillis, shown.toMillis]},
      y: {range: (_plot, _min, max) => [0, roundUp(Math.max(series.minimumTop, max ?? 0))]},
    },
    axes: [
      {
        ...axis, show: isLast, size: AXIS_HEIGHT, space: 80, grid: {show: false},
        values: (plot, ticks, _axis, _space, stepMillis) => ticks.map(millis => plot.valToPos(millis, "x") < TICK_LABEL_PIXELS / 2 ? ""
          : new Date(millis).toTimeString().slice(0, stepMillis < 60000 ? 8 : 5)),
      },
      {
        ...axis, side: 1, size: VALUE_AXIS_WIDTH, grid: {show: false},
        // One label beside the middle of the chart gives the whole range. A label at the top would sit between two charts.
        splits: (_plot, _axis, _min, max) => [max / 2], values: (_plot, [middle]) => [`0–${formatNumber(2 * middle)}${series.unit}`],
      },
    ],
    series: [{}, {
      width: 1.5, stroke: () => colorOf("line"), fill: () => colorOf("area"), points: {show: false},
    }],
    hooks: {drawAxes: [drawAnnotations], setCursor: [() => chart.plot && showValue(chart)]},
  }, [[], []], area);
  return chart;
}

function describeSeries({title, unit}, values) {
  const known = values.filter(value => value != null);
  return known.length ? `${title}: from ${formatNumber(Math.min(...known))} to ${formatNumber(Math.max(...known))}${unit}` : `${title}: no data`;
}

/** Places the markers. Of overlapping markers, a role change or else the later one is shown. Labels need free space. */
function drawMarkers() {
  const lane = byId("markers");
  renderIfChanged("markers", shown.markers, markers => markers.map(({wallMillis, kind, label, text}) =>
    h("li", {title: `${formatTime(wallMillis)} ${text}`}, icon(MARKER_ICONS[kind]), h("span", {}, label))));
  const items = shown.markers.map(({kind, wallMillis}, i) => {
    const x = lane.clientWidth * (wallMillis - shown.fromMillis) / (shown.toMillis - shown.fromMillis);
    const element = lane.children[i];
    element.className = `marker ${kind}`;
    element.lastChild.className = "";
    element.style.left = "0";
    return {kind, element, left: x - MARKER_PIXELS / 2, right: x + MARKER_PIXELS / 2};
  });
  const placed = [];
  const overlaps = (left, right, others) => others.some(other => left < other.right && right > other.left);
  for (const item of items.toReversed().sort((a, b) => (b.kind === "role") - (a.kind === "role"))) {
    const {kind, element, left, right} = item;
    const width = element.offsetWidth;
    if (overlaps(left, right, placed)) {
      element.classList.add("visually-hidden");
      continue;
    }
    const sides = [right - width, left].filter(start => start >= 0 && start + width <= lane.clientWidth + MARKER_PIXELS
      && !overlaps(start - 4, start + width + 4, placed));
    const uncovering = sides.find(start => !overlaps(start, start + width, items.filter(other => other !== item && !overlaps(left, right, [other]))));
    const start = kind === "role" ? uncovering ?? sides[0] : kind === "fault" ? uncovering : undefined;
    element.lastChild.classList.toggle("visually-hidden", start === undefined);
    element.classList.toggle("label-first", start < left);
    element.style.left = `${start ?? left}px`;
    placed.push(start === undefined ? item : {left: start, right: start + width});
  }
}

function draw() {
  const {history} = shown;
  if (!history || !byId("history").clientWidth) return;
  if (!charts.length) {
    const colors = ["line", "area", "lane", "grid", "label", "outage", "role"];
    byId("history").append(h("p", {class: "cursor-time"}), h("div", {class: "palette", hidden: true}, colors.map(name => h("i", {class: name}))));
    charts = SERIES.map(series => createChart(series, series === SERIES.at(-1)));
    new ResizeObserver(draw).observe(byId("markers"));
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", draw);
  }
  for (const chart of charts) {
    const values = history[chart.series.field].map(value => value < 0 ? null : value / chart.series.divisor);
    // A point at each end of a step also draws a value that has a gap on both sides.
    const startOf = step => history.endWallMillis - (values.length - step) * history.stepMillis;
    const times = values.flatMap((_, step) => [startOf(step), startOf(step + 1) - 1]);
    chart.plot.setSize({width: chart.area.clientWidth, height: chart.height});
    chart.plot.setData([times, values.flatMap(value => [value, value])]);
    chart.area.setAttribute("aria-label", describeSeries(chart.series, values));
    showValue(chart);
  }
  drawMarkers();
}

/**
 * Draws a History message. The time axis ends at `nowMillis` and covers the history, but at least a minute.
 *
 * @param markers [{wallMillis, kind, label, text}], where kind is "role", "fault" or "cleared"
 * @param outages [{startMillis, endMillis}]
 */
export function drawHistory(history, markers, outages, nowMillis) {
  const fromMillis = Math.min(history.endWallMillis - history.lagSeconds.length * history.stepMillis, nowMillis - MIN_SPAN_MILLIS);
  shown = {history, outages, fromMillis, toMillis: nowMillis, markers: markers.filter(({wallMillis}) => wallMillis >= fromMillis && wallMillis <= nowMillis)};
  draw();
}
