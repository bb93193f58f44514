import { Page } from '../ui';

export default function TeamPage() {
  return <Page title="Team" />;
}
