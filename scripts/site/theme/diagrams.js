// Renders the page's diagrams in the current color scheme.
mermaid.initialize({
  startOnLoad: true,
  securityLevel: 'loose',
  theme: matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'neutral',
});
