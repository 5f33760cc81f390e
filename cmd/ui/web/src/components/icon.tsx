const circle = (x: number, y: number, r: number) =>
  `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;
const box = (x: number, y: number, width: number, height: number) =>
  `M${x + 2} ${y}h${width - 4}q2 0 2 2v${height - 4}q0 2-2 2h${4 - width}q-2 0-2-2v${4 - height}q0-2 2-2`;

// Outlines on a grid of 24 by 24.
const PATHS = {
  overview: box(3, 3, 7, 10) + box(14, 3, 7, 6) + box(3, 17, 7, 4) + box(14, 13, 7, 8),
  broker: box(3, 4, 18, 7) + box(3, 14, 18, 7) + "M7 7.5h.1M7 17.5h.1",
  topic: "M12 3l9 4.5-9 4.5-9-4.5zM3 12l9 4.5 9-4.5M3 16.5l9 4.5 9-4.5",
  group: circle(9, 8, 3.5) + "M2.5 20q.5-5.5 6.5-5.5t6.5 5.5M16 4.7a3.5 3.5 0 0 1 0 6.6M18.5 15q2.7 1.3 3 5",
  replicas: circle(12, 5.5, 2.5) + circle(5, 18, 2.5) + circle(19, 18, 2.5) + "M10.7 8l-4.4 7.6M13.3 8l4.4 7.6M8 18h8",
  move: "M4 8h16m-4-4 4 4-4 4M20 16H4m4-4-4 4 4 4",
  transaction: circle(12, 12, 4) + "M2 12h6M16 12h6",
  schema: "M9 4q-3 0-3 3v2q0 3-3 3 3 0 3 3v2q0 3 3 3M15 4q3 0 3 3v2q0 3 3 3-3 0-3 3v2q0 3-3 3",
  shield: "M12 3l8 3v6q0 6.5-8 9-8-2.5-8-9V6zM9 12l2 2 4-4",
  user: circle(12, 8, 4) + "M4.5 21q.5-6 7.5-6t7.5 6",
  gauge: "M5 19a9.5 9.5 0 1 1 14 0M12 14l4-5",
  tree: box(3, 3, 8, 5) + box(13, 10, 8, 4) + box(13, 17, 8, 4) + "M7 8v9q0 2 2 2h4M7 12h6",
  pulse: "M2 12h4l3-8 6 16 3-8h4",
  clusters: "M12 2.5l8.5 4.7v9.6L12 21.5l-8.5-4.7V7.2zM3.5 7.2 12 12l8.5-4.8M12 12v9.5",
  search: circle(11, 11, 7) + "M16 16l5 5",
  plus: "M12 5v14M5 12h14",
  close: "M6 6l12 12M18 6 6 18",
  check: "M4.5 12.5l5 5 10-11",
  ok: circle(12, 12, 9) + "M8 12.5l3 3 5-6",
  info: circle(12, 12, 9) + "M12 11v5M12 8h.01",
  alert: "M12 3.5 22 20H2zM12 10v4M12 17h.01",
  lock: box(4, 10, 16, 11) + "M8 10V7a4 4 0 0 1 8 0v3",
  trash: "M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13M10 11v5M14 11v5",
  edit: "M4 20l1-5L16 4l4 4L9 19zM14 6l4 4",
  copy: box(9, 9, 12, 12) + "M5 15q-2 0-2-2V5q0-2 2-2h8q2 0 2 2",
  download: "M12 4v11m-5-4 5 5 5-5M4 20h16",
  send: "M21 3l-7 18-4-7-7-4zM21 3 10 14",
  refresh: "M20 12a8 8 0 1 1-2.5-5.8L20 9M20 4v5h-5",
  undo: "M4 12a8 8 0 1 0 2.5-5.8L4 9M4 4v5h5",
  play: "M7 4.5v15L19 12z",
  pause: "M8 5v14M16 5v14",
  link: "M9 15l6-6M11 6l1.5-1.5a4.9 4.9 0 0 1 7 7L18 13M13 18l-1.5 1.5a4.9 4.9 0 0 1-7-7L6 11",
  stop: box(5, 5, 14, 14),
  up: "M6 15l6-6 6 6",
  down: "M6 9l6 6 6-6",
  left: "M15 6l-6 6 6 6",
  right: "M9 6l6 6-6 6",
  sun: circle(12, 12, 4) + "M12 2v2M12 20v2M2 12h2M20 12h2M5 5l1.4 1.4M17.6 17.6 19 19M5 19l1.4-1.4M17.6 6.4 19 5",
  moon: "M20.5 14A8.5 8.5 0 1 1 10 3.5 7 7 0 0 0 20.5 14",
  globe: circle(12, 12, 9) + "M3 12h18M12 3q8 9 0 18M12 3q-8 9 0 18",
  logout: "M10 4H6q-2 0-2 2v12q0 2 2 2h4M10 12h11m-4-4 4 4-4 4",
  inbox: "M3 13l3-8h12l3 8v6H3zM3 13h5l1.5 3h5l1.5-3h5",
};

export type IconName = keyof typeof PATHS;

export const Icon = ({ name }: { name: IconName }) => (
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
    <path d={PATHS[name]} />
  </svg>
);

export const Logo = () => (
  <svg class="logo" viewBox="0 0 32 32" aria-hidden="true">
    <rect width="32" height="32" rx="8" />
    <path d="M8 8.5v15M14.5 13 8.5 18.5l6 5M18 13.5h6.5l-6.5 10h6.5" />
  </svg>
);
