// Tokens, policies, secrets and the audit log.
import { Navigate, NavLink, useParams } from 'react-router';
import { Audit } from './security/audit';
import { Policies } from './security/policies';
import { Secrets } from './security/secrets';
import { useSecurityTabs } from './security/tabs';
import { Tokens } from './security/tokens';

const PAGES = { tokens: Tokens, policies: Policies, secrets: Secrets, audit: Audit };

export default function SecurityPage() {
  const tabs = useSecurityTabs();
  const { tab } = useParams();
  const chosen = tabs.find(({ path }) => path === tab);
  if (!chosen) return <Navigate to={tabs[0] ? `/security/${tabs[0].path}` : '/'} replace />;
  const Page = PAGES[chosen.path];
  return (
    <div className="page security">
      <header className="page-head">
        <h1>Security</h1>
      </header>
      <nav className="tabs" aria-label="Security sections">
        {tabs.map(({ path, text }) => (
          <NavLink key={path} to={`/security/${path}`}>
            {text}
          </NavLink>
        ))}
      </nav>
      <Page />
    </div>
  );
}
