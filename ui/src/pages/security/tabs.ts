// Which of the security pages the user can open. The top bar needs this before they are loaded.
import { useMayCall } from '../../api/permissions';
import { session } from '../../api/session';

const TABS = [
  { path: 'tokens', text: 'Tokens', route: 'GET /v1/acl/tokens' },
  { path: 'policies', text: 'Policies', route: 'GET /v1/acl/policies' },
  { path: 'secrets', text: 'Secrets', route: 'GET /v1/secrets' },
  { path: 'audit', text: 'Audit log', route: 'GET /v1/audit' },
] as const;

export function useSecurityTabs() {
  const mayCall = useMayCall();
  const hasAcls = session.use().methods?.token;
  return TABS.filter(({ route }) => mayCall(route) && (hasAcls || !route.includes('/acl/')));
}
