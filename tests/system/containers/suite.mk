# suite.mk - the example of raftkit-containers(7), with podman; needs root
check-containers:
	@sh tests/tools/deps.sh test full containers
	@sh tests/system/containers/podman.sh build/containers \
		sh tests/system/containers/image.sh
	@unshare --net sh tests/system/containers/podman.sh build/containers \
		$(RUN_TESTS) tests/system/containers/compose.bats

.PHONY: check-containers
