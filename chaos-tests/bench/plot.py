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
BUILDS = ('before', 'after')


def read(name):
    return json.loads((RESULTS / name).read_text())


def draw_panel(axes, title, groups):
    """Draws a pair of bars per group. `groups` maps a label to two lists of samples, which may be empty."""
    for position, pair in enumerate(groups.values()):
        for index, samples in enumerate(pair):
            if not samples:
                continue
            x, median = position + (index - 0.5) * BAR_WIDTH, statistics.median(samples)
            axes.bar(x, median, BAR_WIDTH, color=COLORS[index])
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
    figure.legend([plt.Rectangle((0, 0), 1, 1, color=color) for color in COLORS], legend,
                  loc='lower center', ncol=2, frameon=False)
    figure.tight_layout(rect=(0, 0.09 / rows, 1, 1))
    figure.savefig(IMAGES / f'performance-{name}.png', dpi=110)


def plot_failover():
    results = read('failover.json')
    titles = {'crash': 'Crash to first write by name (s)', 'switchover': 'Switchover pause at the servers (s)'}
    save_figure('failover', BUILDS,
                {title: {'': [results[case][build] for build in BUILDS]} for case, title in titles.items()})


def plot_fleet():
    builds = [[json.loads(line) for line in (RESULTS / f'fleet-{build}.jsonl').read_text().splitlines()]
              for build in BUILDS]
    fleets = sorted({(run['services'], run['servers']) for runs in builds for run in runs})

    def by_fleet(value, kinds=('real', 'simulated')):
        return {f'{services}\n{kind}': [[value(run) for run in runs
                                         if (run['services'], run['servers']) == (services, kind)]
                                        for runs in builds]
                for services, kind in fleets if kind in kinds}

    save_figure('fleet', BUILDS, rows=2, panels={
        'CPU, ACTIVE site (% of a core)': by_fleet(lambda run: run['nodes'][0]['cpuPercent']),
        'CPU, standby site (% of a core)': by_fleet(lambda run: run['nodes'][1]['cpuPercent']),
        'Recovery from a site loss (s)': by_fleet(lambda run: run['siteLossMs'] / 1000),
        'Resident memory (MiB)': by_fleet(lambda run: run['nodes'][0]['rssMib']),
        'Threads': by_fleet(lambda run: run['nodes'][0]['threads']),
        'Database connections': by_fleet(lambda run: run['nodes'][0]['databaseConnections'], ['real']),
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
        'CPU per million answers (s)': by_server(lambda run: run['max']['cpu']),
        'Median latency at 20,000/s (µs)': by_server(lambda run: run['rate']['p50']),
    })


if __name__ == '__main__':
    plt.rcParams['font.size'] = 9
    plot_fleet()
    plot_sysbench()
    plot_dns()
    plot_failover()
