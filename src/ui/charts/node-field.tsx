import { useState } from 'preact/hooks';
import { formatLoad, rankNodes, summarizeScale } from '../../presentation/charts/node-summaries.ts';
import type { NodeView, Scale } from '../../presentation/cluster-view.ts';
import type { NodeSelection } from './node-rows.tsx';
import { Mark, percent, ValueAxis } from './parts.tsx';

interface RankedNodesChartProps extends NodeSelection {
  readonly scale: Scale;
  readonly nodes: readonly NodeView[];
}

/**
 * Draws the nodes of a large cluster side by side, the busiest first. The chart has no keyboard controls,
 * because nodes can also be selected in the node table.
 */
export function RankedNodesChart({ scale, nodes, selected, select }: RankedNodesChartProps) {
  const [hovered, setHovered] = useState<string>();
  const ranked = rankNodes(scale, nodes);
  const { band, end, title } = scale;
  const y = (load: number) => percent(1 - load / end);
  const format = (load: number) => formatLoad(scale, load);
  const summary = summarizeScale(scale, nodes);
  const active = ranked.find(({ name }) => name === (hovered ?? selected));
  const size = ranked.length > 40 ? 0.45 : 0.8;
  return (
    <figure class="field">
      <figcaption>
        <b>{title}</b> {summary}
      </figcaption>
      <svg
        class="plot"
        role="img"
        aria-label={`${title}: ${summary}`}
        onPointerLeave={() => setHovered(undefined)}
      >
        {band && (
          <rect
            class="band"
            width="100%"
            y={y(band[1])}
            height={percent((Math.min(end, band[1]) - band[0]) / end)}
          />
        )}
        <ValueAxis end={end} format={format} />
        {ranked.map(({ name, now, after, isOut }, index) => (
          <svg
            key={name}
            class={name === active?.name ? 'column active' : 'column'}
            x={percent(index / ranked.length)}
            width={percent(1 / ranked.length)}
            aria-hidden="true"
            onPointerEnter={() => setHovered(name)}
            onPointerUp={() => select(name)}
          >
            <rect width="100%" height="100%" />
            <line class={isOut ? 'stem out' : 'stem'} x1="50%" x2="50%" y1="100%" y2={y(now)} />
            {after !== undefined && <Mark y={y(after)} kind="after" size={size + 0.1} />}
            <Mark y={y(now)} kind={isOut ? 'out' : 'now'} size={isOut ? size + 0.15 : size} />
          </svg>
        ))}
      </svg>
      <p class="readout">
        {active ? `${active.name}: ${format(active.now)}` : 'One mark per node, the busiest first'}
        {active?.after !== undefined && `, ${format(active.after)} after the plan`}
      </p>
    </figure>
  );
}
