package dev.mure.manager.planning.storage.location;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mount;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ImageVolumesTest {

    private static List<String> words(String text) {
        return Arrays.stream(text.split(" ", -1)).filter(word -> !word.isEmpty()).toList();
    }

    /** A mount is a named volume, unless it begins with {@code ro:}, {@code tmpfs:} or {@code anonymous:}. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            redis    | /data                    | ''                        | ''                | ''
            redis    | /data                    | /date                     | ''                | /data
            redis    | /data                    | ro:/date                  | ''                | ''
            redis    | /data                    | /data/x                   | ''                | ''
            postgres | /var/lib/postgresql/data | ''                        | ''                | /var/lib/postgresql/data
            postgres | /var/lib/postgresql/data | /backup                   | ''                | /var/lib/postgresql/data
            postgres | /var/lib/postgresql/data | /var/lib/postgresql       | job               | /var/lib/postgresql/data
            postgres | /var/lib/postgresql/data | /var/lib/postgresql/data/ | ''                | ''
            postgres | /var/lib/postgresql      | /var/lib/postgresql/data  | ''                | ''
            postgres | /var/lib/postgresql/data | ''                        | job               | ''
            postgres | /var/lib/postgresql/data | ''                        | postgres -c a=b   | /var/lib/postgresql/data
            postgres | /var/lib/postgresql/data | ''                        | pg_dump db        | ''
            shop     | /var/lib/mysql           | ''                        | sh -c backup      | ''
            shop     | /var/lib/mysql           | ''                        | /usr/sbin/mysqld  | /var/lib/mysql
            mariadb  | /var/lib/mysql           | ''                        | mariadbd          | /var/lib/mysql
            mysql    | /var/lib/mysql           | ''                        | --skip-log-bin    | /var/lib/mysql
            mysql    | /var/lib/mysql           | ''                        | mysqldump db      | ''
            mysql    | /var/lib/mysql           | tmpfs:/var/lib/mysql      | ''                | ''
            mysql    | /var/lib/mysql           | anonymous:/var/lib/mysql  | ''                | ''
            mongo    | /data/configdb /data/db  | ''                        | mongod --auth     | /data/db
            mongo    | /data/configdb /data/db  | /data                     | ''                | /data/configdb /data/db
            mongo    | /data/configdb /data/db  | /data/db                  | ''                | ''
            app      | /var/lib/a /var/lib/a/b  | /var/lib/a                | ''                | ''
            app      | /var/lib/app /etc/app    | /etc/app                  | ''                | ''
            app      | /app/uploads             | /app /app/uploads/user    | ''                | ''
            app      | /app/cache               | /app                      | ''                | ''
            app      | /var/lib/app/logs        | ''                        | ''                | ''
            docker   | /var/lib/docker          | ''                        | ''                | ''
            registry | /var/lib/registry        | ''                        | ''                | ''
            registry | /var/lib/registry        | /var/lib/registy          | ''                | /var/lib/registry
            """)
    void findsThePathsThatLoseData(String image, String declared, String mounts, String args, String expected) {
        boolean job = args.equals("job");
        ContainerSpec.Builder container = ContainerSpec.newBuilder().setImage(image).addAllArgs(words(job ? "" : args));
        for (String mount : words(mounts)) {
            container.addMountsBuilder().setType(mount.startsWith("tmpfs:") ? Mount.Type.TMPFS : Mount.Type.VOLUME)
                    .setSource(mount.startsWith("/") || mount.startsWith("ro:") ? "data" : "")
                    .setReadOnly(mount.startsWith("ro:")).setTarget(mount.substring(mount.indexOf('/')));
        }
        ImageDetails details = ImageDetails.newBuilder().addAllVolumes(words(declared)).build();

        assertThat(new ImageVolumes(container.build(), details).losingData(job)).isEqualTo(words(expected));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            /var/lib/pg/data | /data/pg      | PGDATA=/data/pg           | ''                          | false
            /var/lib/pg/data | /pg/          | PGDATA=/pg/17             | ''                          | false
            /var/lib/pg/data | /var/lib/pg   | PGDATA=/var/lib/pg/pgdata | ''                          | false
            /var/lib/pg/data | /var/lib/pg   | PGDATA=/var/lib/pg/data   | ''                          | true
            /var/lib/pg/data | /var/lib/pg   | PGDATA=/var/lib/pg/data/x | ''                          | true
            /var/lib/pg/data | /pg           | PGDATA=/pgdata            | ''                          | true
            /var/lib/pg/data | /backup       | BACKUP_DIR=/backup        | ''                          | true
            /var/lib/mysql   | /db           | ''                        | --datadir=/db               | false
            /data/db         | /mongo        | ''                        | --dbpath /mongo --auth      | false
            /data            | /data1 /data2 | ''                        | server node/data{1...2}     | false
            /data            | /data1        | ''                        | server /data1               | false
            /data            | /data1        | ''                        | server /data                | true
            /data            | /date         | ''                        | server /data1               | true
            """)
    void aServiceMayKeepItsDataElsewhere(String declared, String mounts, String env, String args, boolean loses) {
        ContainerSpec.Builder container =
                ContainerSpec.newBuilder().setImage("db").addAllEnv(words(env)).addAllArgs(words(args));
        words(mounts).forEach(
                target -> container.addMountsBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget(target));
        ImageDetails details = ImageDetails.newBuilder().addVolumes(declared).build();

        assertThat(new ImageVolumes(container.build(), details).losingData(false)).hasSize(loses ? 1 : 0);
    }
}
