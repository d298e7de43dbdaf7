# Builds the library into the lab's resources, where it is committed: `make -C lab/src/clock`.
# Needs gcc for x86_64, gcc-aarch64-linux-gnu and libc6-dev-arm64-cross.

to = ../main/resources/dev/mure/lab
# Not linked against a C library: the few functions that it needs come from the process's own, however old that is.
flags = -O2 -shared -fPIC -nostdlib -fno-stack-protector -U_FORTIFY_SOURCE -Wall -Wextra -Werror \
	-Wl,--build-id=none,-z,noseparate-code,-z,norelro,-z,noexecstack -s

all: $(to)/stepped-clock-amd64.so $(to)/stepped-clock-aarch64.so

$(to)/stepped-clock-amd64.so: stepped-clock.c
	x86_64-linux-gnu-gcc $(flags) -o $@ $<

$(to)/stepped-clock-aarch64.so: stepped-clock.c
	aarch64-linux-gnu-gcc $(flags) -o $@ $<
