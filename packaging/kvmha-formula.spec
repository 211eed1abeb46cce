# Built by scripts/rpm. For servers of SUSE Multi-Linux Manager and Uyuni, not for their clients.

# Salt brings the Python that the modules run on: nothing is compiled here.
%global __os_install_post %{nil}
# Where rpmbuild makes dependencies of the owners of files: a server's package need not say that it
# brings the user salt.
%global _use_weak_usergroup_deps 1
%global states /srv/salt/kvmha
%global code %{states}/code

# Python's caches beside the modules are no files of the package. In a server's new container the
# files of an older version are there, on their volume, and the list of them is not.
%global sweep \
local function sweep(path, all) \
  all = all or path:match("/__pycache__$") \
  if posix.stat(path, "type") == "directory" then \
    for _, name in ipairs(posix.dir(path)) do \
      if name ~= "." and name ~= ".." then sweep(path .. "/" .. name, all) end \
    end \
  end \
  if all then os.remove(path) end \
end

Name:           kvmha-formula
Version:        %{kvmha_version}
Release:        %{?built}%{!?built:1}
Summary:        Highly available virtual machines on KVM hosts, for SUSE Multi-Linux Manager
License:        Apache-2.0
Source:         kvmha-%{version}.tar.gz
BuildArch:      noarch
AutoReqProv:    no
Requires:       salt-master >= 3006

%description
A formula with a form that takes KVM hosts on a SAN to a cluster that keeps their virtual machines
running: corosync, SBD, Pacemaker, cluster filesystems and libvirt.

%prep
%setup -q -n kvmha-%{version}

%build

%install
packaging/install %{buildroot}
install -d -m 700 %{buildroot}/etc/salt/kvmha
# A new container of the server lacks this link, until the package is installed again.
install -d %{buildroot}/usr/bin
ln -s ../..%{code}/_bin/kvmha %{buildroot}/usr/bin/kvmha
# The page for Cockpit. No node fetches it, since Salt has no modules of this kind.
install -d %{buildroot}%{code}/_page %{buildroot}/usr/share/cockpit
install -m 644 _page/* %{buildroot}%{code}/_page
ln -s ../../..%{code}/_page %{buildroot}/usr/share/cockpit/kvmha

%pre -p <lua>
%{sweep}
local is_new = tonumber(arg[2]) == 1
local there = posix.stat("%{states}", "type")
if is_new and there and not (there == "directory" and posix.stat("%{code}")) then
  error("%{states} is not of this package: move it away, then install the package again", 0)
end
sweep("%{code}", is_new)

%preun -p <lua>
%{sweep}
sweep("%{code}", false)

%files
%license LICENSE
%config /etc/salt/master.d/zz-kvmha.conf
# The clusters' keys are kept here by the master, their passwords by people. Both stay when the
# package goes.
%dir %attr(0700, salt, salt) /etc/salt/kvmha
/srv/formula_metadata/kvmha
/srv/salt/kvmha
/usr/bin/kvmha
%dir /usr/share/cockpit
/usr/share/cockpit/kvmha
