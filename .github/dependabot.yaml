# Proposes weekly updates for all pinned dependencies.
version: 2
updates:
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: weekly }
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    # These packages must all have exactly the same version.
    groups:
      temporal: { patterns: ['@temporalio/*'] }
  - package-ecosystem: docker
    directory: /deploy
    schedule: { interval: weekly }
