import DockerAPI
import Foundation
import Testing

@Suite struct HostOptionsTests {
    private func options(_ json: String) throws -> HostOptions {
        try JSONDecoder().decode(HostOptions.self, from: Data(json.utf8))
    }

    @Test(
        arguments: [
            ("{}", 0), (#"{"MemorySwap":-1,"MemorySwappiness":-1,"CpuQuota":-1}"#, 0),
            (#"{"MemorySwap":67108864,"MemoryReservation":8388608}"#, 33_554_432),
            (#"{"CpusetCpus":"0-1,3","CpusetMems":"0","BlkioWeight":10,"OomScoreAdj":-1000}"#, 0),
            (
                #"{"IpcMode":"container:db","PidMode":"host","UTSMode":"host","UsernsMode":"host","CgroupnsMode":"host"}"#,
                0
            ),
            (#"{"SecurityOpt":["no-new-privileges","seccomp=unconfined","apparmor:x","label=disable"]}"#, 0),
            (
                #"{"DeviceCgroupRules":["c 1:3 mr","a *:* rwm"],"Devices":[{"PathOnHost":"/dev/x","CgroupPermissions":"r"}]}"#,
                0
            ),
            (#"{"CgroupParent":"/batch/night"}"#, 0), (#"{"CgroupParent":"batch-night.slice"}"#, 0),
            (#"{"CgroupParent":"","StorageOpt":null,"Isolation":"default","DeviceRequests":[],"KernelMemory":0}"#, 0),
        ] as [(String, Int64)])
    func supportedHostOptionsAreAccepted(json: String, memory: Int64) throws {
        try options(json).check(memory: memory, nanoCPUs: nil)
    }

    @Test(
        arguments: [
            (#"{"MemorySwap":1048576}"#, 0, "You should always set the Memory limit"),
            (#"{"MemorySwap":16777216}"#, 33_554_432, "Minimum memoryswap limit should be larger than memory limit"),
            (#"{"MemoryReservation":67108864}"#, 33_554_432, "less than memory reservation"),
            (#"{"MemorySwappiness":101}"#, 0, "0-100"), (#"{"OomScoreAdj":1001}"#, 0, "[-1000, 1000]"),
            (#"{"ShmSize":-1}"#, 0, "SHM size"), (#"{"CpuPeriod":999}"#, 0, "1ms"), (#"{"CpuQuota":1}"#, 0, "1ms"),
            (#"{"CpusetCpus":"1-"}"#, 0, "cpuset cpus"), (#"{"CpusetMems":"b"}"#, 0, "cpuset mems"),
            (#"{"BlkioWeight":5}"#, 0, "10 to 1000"), (#"{"DeviceCgroupRules":["c 1:3"]}"#, 0, "c 1:3"),
            (#"{"Devices":[{"PathOnHost":"fuse"}]}"#, 0, "fuse"),
            (#"{"Devices":[{"PathOnHost":"/dev/fuse","CgroupPermissions":"rx"}]}"#, 0, "invalid device mode: rx"),
            (#"{"IpcMode":"mine"}"#, 0, "invalid IPC mode: mine"),
            (#"{"PidMode":"container:"}"#, 0, "invalid PID mode"),
            (#"{"UTSMode":"x"}"#, 0, "invalid UTS mode: x"), (#"{"SecurityOpt":["magic"]}"#, 0, "--security-opt 1"),
            (#"{"SecurityOpt":["no-new-privileges=maybe"]}"#, 0, "--security-opt 2"),
            (#"{"SecurityOpt":["label=type:x"]}"#, 0, "label"),
            (#"{"CgroupParent":"/x/../y"}"#, 0, "invalid cgroup parent"),
            (#"{"DeviceRequests":[{"Count":-1,"Capabilities":[["tpu"]]}]}"#, 0, "with capabilities: [[tpu]]"),
            (#"{"StorageOpt":{"size":"1G"}}"#, 0, "StorageOpt"), (#"{"KernelMemory":9}"#, 0, "KernelMemory"),
        ] as [(String, Int64, String)])
    func unsupportedHostOptionIsRefusedByName(json: String, memory: Int64, text: String) throws {
        let refusal = #expect(throws: OptionRefusal.self) { try options(json).check(memory: memory, nanoCPUs: nil) }
        #expect(refusal?.description.contains(text) == true, "\(String(describing: refusal))")
    }

    @Test func processorsHaveOneKindOfLimit() {
        #expect(throws: OptionRefusal.self) {
            try options(#"{"CpuQuota":50000}"#).check(memory: nil, nanoCPUs: 1_000_000_000)
        }
    }

    @Test func onlySharesOfTheHostNeedNoTrust() throws {
        #expect(try !options(#"{"CpuShares":2,"ShmSize":9,"Init":true,"Privileged":false}"#).reachesHost)
        // As `docker run` sends them.
        let lists = #""Devices":[],"BlkioDeviceReadBps":[],"MaskedPaths":null"#
        #expect(try !options(#"{\#(lists),"IpcMode":"","PidMode":"","OomScoreAdj":0,"Runtime":""}"#).reachesHost)
        for json in [
            #"{"SecurityOpt":["no-new-privileges","label=disable","seccomp=builtin"],"UsernsMode":"host"}"#,
            #"{"OomScoreAdj":500,"BlkioDeviceReadBps":[{"Path":"/dev/sda","Rate":1048576}]}"#,
        ] {
            #expect(try !options(json).reachesHost)
        }
        for json in [
            #"{"Privileged":true}"#, #"{"PidMode":"host"}"#, #"{"SecurityOpt":["seccomp=unconfined"]}"#,
            #"{"SecurityOpt":["no-new-privileges","apparmor=unconfined"]}"#, #"{"OomScoreAdj":-1}"#,
            #"{"Runtime":"runc"}"#,
            #"{"CgroupParent":"/x"}"#, #"{"MaskedPaths":[]}"#, #"{"IpcMode":"host"}"#,
            #"{"DeviceRequests":[{"Count":1,"Capabilities":[["gpu"]]}]}"#,
        ] {
            #expect(try options(json).reachesHost)
        }
    }

    @Test func capabilitiesThatEveryContainerHasNeedNoTrust() {
        #expect(!Capabilities.exceedDefaults([]))
        #expect(!Capabilities.exceedDefaults(["chown", "CAP_NET_BIND_SERVICE"]))
        for name in ["ALL", "SYS_ADMIN", "no such one"] { #expect(Capabilities.exceedDefaults(["CHOWN", name])) }
    }

    @Test func listsOfProcessorsAreBounded() {
        #expect(NumberSet("0-2,7")?.numbers == [0, 1, 2, 7])
        for bad in [
            "", ",", "1,", "-1", "2-1", "1-2-3", "0-99999999", "٣", String(repeating: "1,", count: 9_000) + "1",
        ] {
            #expect(NumberSet(bad) == nil, "\(bad.prefix(20))")
        }
    }

    @Test func addedCapabilitiesStandAgainstDroppedOnes() throws {
        #expect(try Capabilities.adjusted(adding: [], dropping: ["ALL"]) == [])
        #expect(try Capabilities.adjusted(adding: ["chown"], dropping: ["all"]) == ["CAP_CHOWN"])
        #expect(try Capabilities.adjusted(adding: ["ALL"], dropping: ["CAP_SYS_ADMIN"]).contains("CAP_SYS_TIME"))
        #expect(try !Capabilities.adjusted(adding: ["ALL"], dropping: ["SYS_ADMIN"]).contains("CAP_SYS_ADMIN"))
        #expect(throws: OptionRefusal.self) { try Capabilities.adjusted(adding: ["FLY"], dropping: []) }
    }
}
