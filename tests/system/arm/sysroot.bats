#!/usr/bin/env bats
#
# .debian/sysroot.sh, with a mirror of one package in a directory.

load ../../programs/helpers

make_mirror() { # RELEASE
	local suite index=main/binary-arm64/Packages
	mkdir -p mirror package/{DEBIAN,usr/include}
	echo header >package/usr/include/one.h
	printf '%s\n' 'Package: libone-dev' 'Version: 1' 'Architecture: arm64' 'Maintainer: nobody' \
		'Description: one header' >control
	cp control package/DEBIAN
	chmod -R go=rX package
	dpkg-deb --build package mirror/one.deb
	for suite in "$1" "$1-security"; do
		mkdir -p "mirror/dists/$suite/${index%/*}"
		cat control - >"mirror/dists/$suite/$index" <<-end
			Filename: one.deb
			Size: $(wc -c <mirror/one.deb)
			SHA256: $(sha256sum <mirror/one.deb | cut -c 1-64)
		end
		cat >"mirror/dists/$suite/Release" <<-end
			Origin: Debian
			Codename: $suite
			Date: $(date -Ru)
			Architectures: arm64
			Components: main
			SHA256:
			 $(sha256sum <"mirror/dists/$suite/$index" | cut -c 1-64) $(wc -c <"mirror/dists/$suite/$index") $index
		end
		echo "deb file:$PWD/mirror $suite main" >>etc/sources.list
	done
}

@test "sysroot: the libraries are unpacked from a file: mirror" {
	cd "$BATS_TEST_TMPDIR"
	mkdir -p etc/{apt.conf,sources.list,preferences}.d state/lists/partial cache tests/tools
	echo 'build libone-dev' >tests/tools/deps.txt
	make_mirror "$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)"
	export APT_CONFIG=$PWD/apt.conf
	cat >apt.conf <<-end
		Dir { Etc "$PWD/etc"; State "$PWD/state"; Cache "$PWD/cache"; };
		Dir::Bin::Methods::http "false";
		APT { Architecture "arm64"; Architectures { "arm64"; }; Sandbox::User "root"; };
		APT::Get::AllowUnauthenticated "true";
		Acquire::AllowInsecureRepositories "true";
	end
	apt-get -qq update
	sh "$BATS_TEST_DIRNAME/../../../.debian/sysroot.sh" arm64 arm64
	[ "$(cat arm64/root/usr/include/one.h)" = header ]
}
