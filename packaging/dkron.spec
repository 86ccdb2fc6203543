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
install -D -m 640 "%{dkron_packaging}/dkron.yml" "%{buildroot}/etc/dkron/dkron.yml"

%pre
getent passwd dkron >/dev/null ||
  /usr/sbin/useradd --system --user-group --home-dir /var/lib/dkron --shell /sbin/nologin dkron

# A first installation starts nothing, for the reasons in debian/postinst.
%post
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
if [ "$1" = 1 ]; then
  echo "dkron: Create a secured cluster with 'dkron init', or join one with 'dkron join TOKEN'."
  echo "dkron: Or configure this node in /etc/dkron/dkron.yml, then start it: systemctl enable --now dkron"
fi

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then systemctl disable --now dkron.service; fi

%postun
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  if [ "$1" != 0 ]; then systemctl try-restart dkron.service; fi
fi

# Started in place of Dkron 4, the service would form an empty cluster.
%triggerun -- dkron < 1:0
if [ -d /run/systemd/system ]; then systemctl disable --now dkron.service; fi
echo "dkron: This package replaces Dkron 4, and the service is stopped and disabled. Set data-dir in"
echo "/etc/dkron/dkron.yml to /var/lib/dkron, start every server, and run: dkron import /dkron.data"

%files
/usr/bin/dkron
/usr/lib/dkron
/usr/lib/systemd/system/dkron.service
/usr/share/dkron
/usr/share/doc/dkron
/usr/share/man/man1/*
/usr/share/bash-completion/completions/dkron
/usr/share/fish/vendor_completions.d/dkron.fish
/usr/share/zsh/site-functions/_dkron
%dir /etc/dkron
%config(noreplace) %attr(640, root, dkron) /etc/dkron/dkron.yml
%dir %attr(750, dkron, dkron) /var/lib/dkron
