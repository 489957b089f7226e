import HTTP
import Testing

@testable import APIClient
@testable import clusterctl

@Suite struct ContainerStatsTests {
    @Test func figuresAreComputedAsDockerDoes() throws {
        let figures = try HTTPJSON.decode(
            JSONValue.self,
            from: Array(
                """
                {"id":"0123456789abcdef","name":"/web","cpu_stats":{"cpu_usage":{"total_usage":300},"system_cpu_usage":2000,
                "online_cpus":2},"precpu_stats":{"cpu_usage":{"total_usage":100},"system_cpu_usage":1000},
                "memory_stats":{"usage":3145728,"limit":4194304,"stats":{"inactive_file":1048576}},
                "networks":{"eth0":{"rx_bytes":1000,"tx_bytes":2000},"eth1":{"rx_bytes":500,"tx_bytes":0}},
                "blkio_stats":{"io_service_bytes_recursive":[{"op":"Read","value":4096},{"op":"write","value":1}]},
                "pids_stats":{"current":3}}
                """.utf8))
        let text = try ContainerStats.listing([figures], isTruncated: true).text(.table)
        let cells = ["0123456789ab", "web", "40.00%", "2MiB / 4MiB", "50.00%", "1.5kB / 2kB", "4.096kB / 1B", "3"]
        for cell in cells { #expect(text.contains(cell), "\(cell) in \(text)") }
    }

    @Test func missingFiguresAreZero() throws {
        let text = try ContainerStats.listing([.object([:]), .null], isTruncated: true).text(.table)
        #expect(text.contains("0.00%") && text.contains("0B / 0B"))
    }
}
