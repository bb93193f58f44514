import { CloudOff } from 'lucide-preact';
import { Component, Suspense, type ReactNode } from 'preact/compat';
import { reachable } from '../../data/api';
import { useObservable } from '../../data/live';
import { hasWorker } from '../../data/offline';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Empty, Loading } from '../../ui/Empty';

/** Shows progress while lazy code loads, and offers a reload if it cannot be loaded or fails to render. */
export class Boundary extends Component<{ children: ReactNode }> {
  state = { failed: false };

  static getDerivedStateFromError() {
    return { failed: true };
  }

  render() {
    if (!this.state.failed) return <Suspense fallback={<Loading />}>{this.props.children}</Suspense>;
    return (
      <div className="page" role="alert">
        <Empty icon={CloudOff} title={t.common.crashed}>
          {t.common.crashedHelp}
        </Empty>
        <ReloadButton />
      </div>
    );
  }
}

/** Without a connection or a service worker, a reload would replace the app with the browser's error page. */
function ReloadButton() {
  const wouldFail = useObservable(reachable) === false && !hasWorker();
  return (
    <Button disabled={wouldFail} onClick={() => location.reload()}>
      {t.common.reload}
    </Button>
  );
}
