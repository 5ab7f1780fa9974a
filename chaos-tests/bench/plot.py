#!/usr/bin/env python3
"""Draws the plots of docs/concepts/performance.md from the files in chaos-tests/bench/results.

Requires Matplotlib (Debian package python3-matplotlib). Each bar is a median, and each dot is one run.
"""
import json
import statistics
from pathlib import Path

import matplotlib.pyplot as plt

RESULTS = Path(__file__).resolve().parent / 'results'
IMAGES = RESULTS.parents[2] / 'docs' / 'images'
COLORS = ('#aab2bd', '#3b7dd8')  # The reference, and the current MPP.
BAR_WIDTH = 0.38


def read(name):
    return json.loads((RESULTS / name).read_text())


def draw_panel(axes, title, groups):
    """Draws bars. `groups` maps a label to the lists of samples of an optional reference and of MPP."""
    for position, series in enumerate(groups.values()):
        for index, (samples, color) in enumerate(zip(series, COLORS[-len(series):])):
            x, median = position + (index - (len(series) - 1) / 2) * BAR_WIDTH, statistics.median(samples)
            axes.bar(x, median, BAR_WIDTH, color=color)
            if len(samples) > 1:
                axes.plot([x] * len(samples), samples, '.', color='black', markersize=4)
            axes.annotate(f'{median:,.0f}' if median >= 100 else f'{median:.3g}', (x, max(samples)),
                          xytext=(0, 3), textcoords='offset points', ha='center')
    axes.set_xticks(range(len(groups)), list(groups))
    axes.set_xlim(-0.6, len(groups) - 0.4)
    axes.set_title(title)
    axes.margins(y=0.15)
    axes.spines[['top', 'right']].set_visible(False)


def save_figure(name, legend, panels, rows=1):
    columns = len(panels) // rows
    figure, grid = plt.subplots(rows, columns, figsize=(3.1 * columns + 1, 2.7 * rows + 0.3), squeeze=False)
    for axes, (title, groups) in zip(grid.flat, panels.items()):
        draw_panel(axes, title, groups)
    if legend:
        figure.legend([plt.Rectangle((0, 0), 1, 1, color=color) for color in COLORS], legend,
                      loc='lower center', ncol=2, frameon=False)
    figure.tight_layout(rect=(0, 0.09 / rows if legend else 0, 1, 1))
    figure.savefig(IMAGES / f'performance-{name}.png', dpi=110)


def plot_failover_load():
    runs = [json.loads(line) for line in (RESULTS / 'failover-load.jsonl').read_text().splitlines()]
    runs = [run for run in runs if (run['kind'], run['workload']) == ('crash', 'spread') and run['loadSeconds'] <= 15]
    curves = {'MariaDB': {0: 'single applier (server default)', 16: '16 threads, conservative mode'},
              'MySQL': {4: '4 workers (server default)', 16: '16 workers'}}
    figure, grid = plt.subplots(1, 2, figsize=(7.6, 3.1), sharey=True)
    for axes, (flavor, labels) in zip(grid, curves.items()):
        for color, (appliers, label) in zip(COLORS, labels.items()):
            # Without load there is nothing to apply, so both curves share that run.
            points = sorted((run['tps'], run['seconds']) for run in runs
                            if run['flavor'] == flavor and (run['appliers'] == appliers or run['tps'] == 0))
            axes.plot(*zip(*points), 'o-', color=color, label=label)
        axes.set_title(flavor)
        axes.set_xlabel('Write load (transactions per second)')
        axes.legend(frameon=False, loc='upper left')
        axes.spines[['top', 'right']].set_visible(False)
    grid[0].set_ylabel('Crash to first commit (s)')
    grid[0].set_ylim(0, grid[0].get_ylim()[1] * 1.2)
    figure.tight_layout()
    figure.savefig(IMAGES / 'performance-failover-load.png', dpi=110)


def plot_fleet():
    runs = [json.loads(line) for line in (RESULTS / 'fleet.jsonl').read_text().splitlines()]
    fleets = sorted({(run['services'], run['servers']) for run in runs})

    def by_fleet(value):
        return {f'{services}\n{kind}': [[value(run) for run in runs
                                         if (run['services'], run['servers']) == (services, kind)]]
                for services, kind in fleets}

    save_figure('fleet', (), {
        'CPU, ACTIVE site (% of a core)': by_fleet(lambda run: run['nodes'][0]['cpuPercent']),
        'Resident memory (MiB)': by_fleet(lambda run: run['nodes'][0]['rssMib']),
        'Recovery from a site loss (s)': by_fleet(lambda run: run['siteLossMs'] / 1000),
    })


def plot_sysbench():
    rounds = read('sysbench.json')['rounds']
    save_figure('sysbench', ('plain semi-sync', 'with MPP'), {
        'Transactions per second': {'': [[run[key] for run in rounds] for key in ('plainTps', 'managedTps')]}})


def plot_dns():
    results = read('dns.json')

    def by_server(value):
        return {'': [[value(run) for run in results[server].values()] for server in ('gdnsd', 'mpp')]}

    save_figure('dns', ('gdnsd', 'MPP'), {
        'Peak rate (1,000 answers/s)': by_server(lambda run: run['max']['qps'] / 1000),
        'Median latency at 20,000/s (µs)': by_server(lambda run: run['rate']['p50']),
        '99th percentile at 20,000/s (ms)': by_server(lambda run: run['rate']['p99'] / 1000),
    })


if __name__ == '__main__':
    plt.rcParams['font.size'] = 9
    plot_fleet()
    plot_sysbench()
    plot_dns()
    plot_failover_load()
