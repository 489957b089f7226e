import Testing

@testable import Platform

@Suite struct MountsTests {
    @Test func listsMountsBelowADirectoryDeepestFirst() {
        let text = """
            22 1 8:1 / / rw - ext4 /dev/sda1 rw
            40 22 0:40 / /run/node rw - tmpfs tmpfs rw
            41 40 0:41 / /run/node/a rw - tmpfs tmpfs rw
            42 41 0:4 net:[4026532000] /run/node/a/with\\040space\\134 rw - nsfs nsfs rw
            43 22 0:43 / /run/nodes rw - tmpfs tmpfs rw
            garbage
            """
        #expect(
            Mounts.points(below: "/run/node", mountinfo: Array(text.utf8)) == [
                #"/run/node/a/with space\"#, "/run/node/a",
            ])
        #expect(Mounts.points(below: "/srv", mountinfo: Array(text.utf8)) == [])
    }
}
