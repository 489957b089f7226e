FROM debian:12-slim AS guest
RUN apt-get update && INITRD=No DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends linux-image-cloud-amd64 busybox-static

# The kernel, and an initramfs with the drivers for the disk, the network and the power button.
WORKDIR /initramfs
COPY --chmod=755 init .
RUN mkdir /vm dev root \
    && cp /boot/vmlinuz-* /vm/kernel \
    && modprobe --set-version "$(ls /lib/modules)" --show-depends --all virtio_pci virtio_blk virtio_net ext4 button evdev >/tmp/modules \
    && awk '$1 == "insmod" && !seen[$2]++ { print $2 }' /tmp/modules >modules \
    && cp --parents /bin/busybox $(cat modules) . \
    && find . | busybox cpio -o -H newc >/vm/initramfs

# The files of a new disk. acpid runs PWRF/00000080 when the power button is pressed.
WORKDIR /vm/root
COPY guest .
RUN mkdir -p bin sbin dev proc sys root tmp var/log var/run etc/acpi/PWRF \
    && cp /bin/busybox bin \
    && for program in $(busybox --list | grep -vx busybox); do ln -s busybox "bin/$program"; done \
    && ln -s ../bin/busybox sbin/init \
    && printf '#!/bin/sh\npoweroff\n' >etc/acpi/PWRF/00000080 \
    && chmod 755 etc/acpi/PWRF/00000080

FROM debian:12-slim
RUN apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends qemu-system-x86 e2fsprogs busybox-static \
    && rm -rf /var/lib/apt/lists/*
COPY --from=guest /vm /vm
COPY --chmod=755 start-vm /usr/local/bin/
CMD ["start-vm"]
