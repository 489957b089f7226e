import HTTP
import Images
import Testing

@testable import Engine

struct MountPlanTests {
    @Test(
        "--volume as Docker reads it",
        arguments: [
            ("/a:/b", "bind", "/a", "/b", false), ("/a:/b:ro", "bind", "/a", "/b", true),
            ("data:/b//c/../d/", "volume", "data", "/b/d", false), ("/only", "volume", nil, "/only", false),
            ("data:/b:ro,nocopy", "volume", "data", "/b", true), ("/a:/b:rslave,z,ro", "bind", "/a", "/b", true),
        ] as [(String, String, String?, String, Bool)])
    func texts(_ text: String, _ type: String, _ source: String?, _ target: String, _ isReadOnly: Bool) throws {
        let mount = try MountText.parse(text)
        #expect(mount.type == type)
        #expect(mount.source == source)
        #expect(mount.target == target)
        #expect(mount.isReadOnly == isReadOnly)
    }

    @Test(
        "damaged --volume is refused in Docker's words",
        arguments: [
            ("", "invalid volume specification: ''"), ("a:b:c:d", "invalid volume specification: 'a:b:c:d'"),
            ("aaa:x", "mount path must be absolute"), ("/a:/", "destination can't be '/'"),
            ("/a:/x/..", "destination can't be '/'"), ("/a:/b:zz", "invalid mode: zz"),
            ("/a:/b:ro,rw", "invalid mode: ro,rw"), ("/a:/b:nocopy", "invalid mode: nocopy"),
            ("aaa:/b:shared", "field BindOptions must not be specified"), ("/a::ro", "invalid volume specification"),
        ])
    func refusedTexts(_ text: String, _ message: String) {
        let error = #expect(throws: EngineError.self) { _ = try MountText.parse(text) }
        #expect(error?.code == .invalid)
        #expect(error?.message.contains(message) == true, "\(error?.message ?? "")")
    }

    private func plan(image: [String] = [], inherited: [ContainerMount] = []) -> MountPlan {
        MountPlan(imageVolumes: image, inherited: inherited) { _ in "made" }
    }

    @Test("an image's volume is anonymous, unless something is mounted there")
    func imageVolumes() throws {
        let mounts = try plan(image: ["/data", "/log/"]).mounts(asked: [try MountText.parse("mine:/data")])
        #expect(mounts.map(\.target) == ["/data", "/log"])
        #expect(mounts.map(\.source) == ["mine", "made"])
        #expect(mounts[1].volume?.isAnonymous == true)
        #expect(MountPlan.warnings(mounts).isEmpty)
    }

    @Test(arguments: ["/data/", "//data", "/data/."])
    func serviceMountReplacesImageVolumeHoweverItsPathIsWritten(target: String) throws {
        let asked = [ContainerMount(type: "volume", source: "mine", target: target)]
        var plan = self.plan(image: ["/data"])
        #expect(try plan.mounts(asked: asked).map(\.source) == ["mine"])
        plan.ownedTargets = ["/data"]
        #expect(try plan.mounts(asked: asked).map(\.source) == ["mine", "made"], "earlier tasks have their data there")
    }

    @Test("two mounts at one place are refused")
    func duplicates() throws {
        let mounts = [try MountText.parse("one:/x"), try MountText.parse("two:/x/")]
        let error = #expect(throws: EngineError.self) { _ = try plan().mounts(asked: mounts) }
        #expect(error?.message == "Duplicate mount point: /x")
    }

    @Test("scenarios.md, Volumes: a mount above an image's volume gives a warning that names both")
    func hiddenVolume() throws {
        let asked = [try MountText.parse("pg:/var/lib/postgresql")]
        let mounts = try plan(image: ["/var/lib/postgresql/data"]).mounts(asked: asked)
        let warning = try #require(MountPlan.warnings(mounts).first)
        #expect(warning.contains("/var/lib/postgresql/data"))
        #expect(warning.contains("your mount at /var/lib/postgresql."))
    }

    @Test("another container's mounts: no tmpfs, read-only if asked, one's own go first")
    func volumesFrom() throws {
        let other = [
            try MountText.parse("one:/x"), try MountText.parse("/h:/y:ro"), ContainerMount(type: "tmpfs", target: "/t"),
        ]
        let inherited = MountPlan.inherited(other, isReadOnly: true)
        #expect(inherited.map(\.target) == ["/x", "/y"])
        #expect(inherited.allSatisfy { $0.isReadOnly })
        let mounts = try plan(inherited: inherited).mounts(asked: [try MountText.parse("two:/x")])
        #expect(mounts.map(\.source) == ["two", "/h"])
    }

    @Test("scenarios.md, Volumes: parents are mounted before children, whatever order they are given in")
    func order() {
        let mounts = ["/config/c.json", "/a/b/c", "/config", "/a"].map {
            RuntimeConfiguration.Mount(destination: $0, type: "bind", source: "/", options: [])
        }
        let sorted = RuntimeConfigurationBuilder.parentsFirst(mounts).map(\.destination)
        #expect(sorted == ["/config", "/a", "/config/c.json", "/a/b/c"])
    }

    @Test("volume names", arguments: ["", "a", "a b", "../x", "-x", "a/b", String(repeating: "x", count: 256), "é1"])
    func refusedNames(_ name: String) {
        #expect(throws: EngineError.self) { try Volume.check(name: name) }
    }

    @Test("the local driver's options")
    func localOptions() throws {
        #expect(try LocalVolumeOptions([:], volume: "v") == nil)
        let options = try LocalVolumeOptions(
            ["type": "nfs", "device": ":/share", "o": "addr=10.0.0.1,ro,nfsvers=4"], volume: "v")
        #expect(options?.data == ["addr=10.0.0.1", "nfsvers=4"])
        #expect(options?.flags == 1)
        for wrong in [["foo": "x"], ["type": "tmpfs"], ["device": "x"], ["o": "bind"]] {
            #expect(throws: EngineError.self) { _ = try LocalVolumeOptions(wrong, volume: "v") }
        }
    }

    @Test(
        "the kernel gets the addresses of servers",
        arguments: [
            ("nfs", ":/share", "addr=files,nfsvers=4", ":/share", "addr=192.0.2.7,nfsvers=4"),
            ("cifs", "//files/my share", "username=me", "//192.0.2.7/my share", "username=me"),
            ("cifs", "//files/share", "addr=files", "//files/share", "addr=192.0.2.7"),
            ("tmpfs", "//files/share", "", "//files/share", ""),
        ]) func servers(type: String, device: String, data: String, expectedDevice: String, expectedData: String) throws
    {
        let options = try #require(
            try LocalVolumeOptions(["type": type, "device": device, "o": data], volume: "v"))
        let arguments = try options.arguments { name in
            #expect(name == "files")
            return "192.0.2.7"
        }
        #expect(arguments == (expectedDevice, expectedData))
    }

    @Test func passwordsAreInNoError() {
        #expect(
            LocalVolumeOptions.withoutPassword("username=me,password=a=b,vers=3.0")
                == "username=me,password=***,vers=3.0")
    }
}
