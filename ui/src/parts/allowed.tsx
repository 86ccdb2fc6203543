// Shows its children only to a user who has the permission.
import type { ReactNode } from 'react';
import { type Need, useMayCall, useMayOnJob } from '../api/permissions';
import type { Capability } from '../lib/routes';

const OnJob = (props: { need: [Capability, string]; children: ReactNode }) =>
  useMayOnJob(props.need[1])(props.need[0]) && props.children;

export function Allowed({ to, children }: { to: Need; children: ReactNode }) {
  const mayCall = useMayCall();
  return typeof to === 'string' ? mayCall(to) && children : <OnJob need={to}>{children}</OnJob>;
}
