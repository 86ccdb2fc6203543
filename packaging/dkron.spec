# Built by packaging/portable. The bundle brings its libraries, so the package neither requires nor provides any.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio

Name: dkron
# Above the versions of Dkron 4, which has a package of the same name.
Epoch: 1
Version: %{dkron_version}
Release: 1
Summary: Distributed, fault-tolerant job scheduler
License: Apache-2.0
AutoReqProv: no
Requires(pre): /usr/sbin/useradd

%description
dkron runs jobs on a schedule across a cluster of machines. If the leader
fails, another server takes over, and no attempt is started twice.

%install
mkdir -p "%{buildroot}/var/lib/dkron"
cp -a "%{dkron_bundle}" "%{buildroot}/usr"
mv "%{buildroot}/usr/share/zsh/vendor-completions" "%{buildroot}/usr/share/zsh/site-functions"
install -D -m 644 "%{dkron_packaging}/dkron.service" "%{buildroot}/usr/lib/systemd/system/dkron.service"
install -m 644 "%{dkron_packaging}/dkron-jobs.service" "%{buildroot}/usr/lib/systemd/system/dkron-jobs.service"
install -D -m 640 "%{dkron_packaging}/dkron.yml" "%{buildroot}/etc/dkron/dkron.yml"
install -m 644 "%{dkron_packaging}/dkron.yml" "%{buildroot}/usr/share/dkron"
install -m 755 "%{dkron_packaging}/package-hook" "%{buildroot}/usr/share/dkron"

%pre
getent passwd dkron >/dev/null ||
  /usr/sbin/useradd --system --user-group --home-dir /var/lib/dkron-jobs --shell /sbin/nologin dkron

%post
if [ "$1" = 1 ]; then /usr/share/dkron/package-hook install; fi

%preun
if [ "$1" = 0 ]; then /usr/share/dkron/package-hook remove; fi

# In an upgrade, this script of the old package runs last. The hook is missing after a downgrade to 1.1.0.
%postun
if [ "$1" != 0 ] && [ -x /usr/share/dkron/package-hook ]; then
  /usr/share/dkron/package-hook upgrade
elif [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  if [ "$1" != 0 ]; then systemctl try-restart dkron.service; fi
fi

# Started in place of Dkron 4, the service would form an empty cluster.
%triggerun -- dkron < 1:0
/usr/share/dkron/package-hook replace-dkron4

%files
/usr/bin/dkron
/usr/lib/dkron
/usr/lib/systemd/system/dkron.service
/usr/lib/systemd/system/dkron-jobs.service
/usr/share/dkron
/usr/share/doc/dkron
/usr/share/man/man1/*
/usr/share/bash-completion/completions/dkron
/usr/share/fish/vendor_completions.d/dkron.fish
/usr/share/zsh/site-functions/_dkron
%dir /etc/dkron
# As ghosts, these keep their contents and their owner in an upgrade.
%ghost %config(noreplace) %verify(not user group mode) /etc/dkron/dkron.yml
%ghost %dir %verify(not user group mode) /var/lib/dkron
