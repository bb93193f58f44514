import { createRoot } from 'preact/compat/client';
import '../ui/base.css';
import '../ui/reload';
import '../ui/controls.css';
import '../ui/surfaces.css';
import { applyLanguage } from '../i18n';
import { Home } from './Home';

applyLanguage();
createRoot(document.getElementById('root')!).render(<Home />);
