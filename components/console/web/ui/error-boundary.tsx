import { Component, type ReactNode } from 'react';
import { useLocation } from 'wouter';
import { useText } from '../i18n/language.js';
import { Notice } from './states.js';

interface Props {
  location: string;
  fallback: ReactNode;
  children: ReactNode;
}

class Boundary extends Component<Props, { hasFailed: boolean; location?: string }> {
  override state: { hasFailed: boolean; location?: string } = { hasFailed: false };

  static getDerivedStateFromError = (): object => ({ hasFailed: true });

  static getDerivedStateFromProps = ({ location }: Props, state: { location?: string }): object | null =>
    location === state.location ? null : { location, hasFailed: false };

  override render(): ReactNode {
    return this.state.hasFailed ? this.props.fallback : this.props.children;
  }
}

/** Keeps the navigation usable if a page throws. The next page starts afresh. */
export function ErrorBoundary({ children }: { children: ReactNode }): ReactNode {
  const [location] = useLocation();
  return (
    <Boundary location={location} fallback={<Notice tone="failure">{useText().crashed}</Notice>}>
      {children}
    </Boundary>
  );
}
