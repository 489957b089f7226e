import DockerAPI
import Testing

struct DeviceRequestTests {
    @Test(arguments: ["nvidia.com/gpu=0", "nvidia.com/gpu=0:1", "vendor/a-b.c=GPU-8f2c", "v.com/class=all"])
    func namesOfDevicesHaveVendorClassAndName(text: String) throws {
        let name = try #require(CDIDeviceName(text))
        #expect("\(name)" == text && text.hasPrefix("\(name.kind)="))
    }

    @Test(arguments: [
        "", "/dev/fuse", "/dev/a=b", "nvidia.com/gpu", "nvidia.com/gpu=", "gpu=0", "/gpu=0", "a/b/c=0", "1a/b=0",
        "a/b=é", "a/b=0:", "a/b=0 ", "a/=0", "fuse",
    ])
    func otherTextsAreNoNames(text: String) {
        #expect(CDIDeviceName(text) == nil)
    }

    @Test func gpusHaveNamesOfTheirKind() {
        var request = HostOptions.DeviceRequest(count: 2, capabilities: [["gpu"]])
        #expect(request.gpuKinds == ["nvidia.com/gpu", "amd.com/gpu"])
        #expect(request.names(of: "nvidia.com/gpu") == ["nvidia.com/gpu=0", "nvidia.com/gpu=1"])
        request.count = -1
        #expect(request.names(of: "amd.com/gpu") == ["amd.com/gpu=all"])
        request.count = 0
        #expect(request.names(of: "amd.com/gpu").isEmpty)
        (request.count, request.deviceIDs) = (nil, ["GPU-1", "other.com/gpu=5"])
        #expect(request.names(of: "nvidia.com/gpu") == ["nvidia.com/gpu=GPU-1", "other.com/gpu=5"])
    }

    @Test func vendorFollowsFromDriverOrCapabilities() {
        #expect(HostOptions.DeviceRequest(driver: "amd", count: 1).gpuKinds == ["amd.com/gpu"])
        #expect(HostOptions.DeviceRequest(capabilities: [["gpu", "video"]]).gpuKinds == ["nvidia.com/gpu"])
        #expect(HostOptions.DeviceRequest(capabilities: [["tpu"], ["amd"]]).gpuKinds == ["amd.com/gpu"])
        #expect(HostOptions.DeviceRequest(driver: "magic", capabilities: [["gpu"]]).gpuKinds.isEmpty)
    }

    @Test(
        arguments: [
            (.init(driver: "cdi", count: 1), "unexpected count"),
            (.named(["gpu0"]), "invalid CDI device 'gpu0'"),
            (.init(count: 1, deviceIDs: ["0"], capabilities: [["gpu"]]), "both Count and DeviceIDs"),
            (.init(count: .max, capabilities: [["gpu"]]), "at most 1024"),
            (.init(count: 1, capabilities: [["tpu", "x"]]), "driver \"\" with capabilities: [[tpu x]]"),
        ] as [(HostOptions.DeviceRequest, String)])
    func requestThatNoNodeFulfilsIsRefused(request: HostOptions.DeviceRequest, text: String) {
        let refusal = #expect(throws: OptionRefusal.self) { try request.check() }
        #expect(refusal?.description.contains(text) == true, "\(String(describing: refusal))")
    }
}
